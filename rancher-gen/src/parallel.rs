//! Spreads work over threads.

use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;

/// The usual stack of a main thread. A deeply nested template then renders on any thread.
const STACK: usize = 8 << 20;

/// Like [`map_on`], with a thread for each core.
pub(crate) fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    map_on(thread::available_parallelism().map_or(1, NonZero::get), items, work)
}

/// Returns the result of `work` for each item, in their order. The items also start in that order.
pub(crate) fn map_on<T: Sync, R: Send>(threads: usize, items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let results: Vec<Mutex<Option<R>>> = items.iter().map(|_| Mutex::new(None)).collect();
    for_each(threads, items.len(), &|position| *locked(&results[position]) = Some(work(&items[position])));
    results.iter().filter_map(|result| locked(result).take()).collect()
}

/// Locks a value. A thread that panics ends the program anyway.
pub(crate) fn locked<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().unwrap_or_else(PoisonError::into_inner)
}

fn for_each(threads: usize, count: usize, work: &(dyn Fn(usize) + Sync)) {
    let next = AtomicUsize::new(0);
    let worker = || {
        let positions = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        positions.take_while(|position| *position < count).for_each(work);
    };
    thread::scope(|scope| {
        for _ in 1..threads.min(count) {
            // If the system has no thread left, the others do the work.
            let _ = thread::Builder::new().stack_size(STACK).spawn_scoped(scope, worker);
        }
        worker();
    });
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_item_has_its_result_in_its_place() {
        for count in [0, 1, 2, 10_000] {
            let items: Vec<usize> = (0..count).collect();
            assert_eq!(super::map(&items, |item| item + 1), (1..=count).collect::<Vec<_>>());
        }
    }
}
