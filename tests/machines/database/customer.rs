//! A client on the internet that orders through every server, and keeps its own record of the confirmations.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::support::netns::Namespace;

const TIMEOUT: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(500);

static NEXT_ORDER: AtomicU64 = AtomicU64::new(1);

struct Confirmation {
    order: u64,
    server: String,
    time: Instant,
}

#[derive(Default)]
struct Records {
    /// The address of each server that gets orders.
    servers: BTreeMap<String, String>,
    confirmations: Vec<Confirmation>,
}

#[derive(Default)]
pub(super) struct Customer(Arc<Mutex<Records>>);

impl Customer {
    /// Orders through a server until [`Self::leave`].
    pub(super) fn visit(&self, network: &Namespace, server: &str, address: &str) {
        self.0.lock().unwrap().servers.insert(server.to_owned(), address.to_owned());
        let (records, server) = (Arc::clone(&self.0), server.to_owned());
        network.thread(move || {
            loop {
                let Some(address) = records.lock().unwrap().servers.get(&server).cloned() else { return };
                let order = NEXT_ORDER.fetch_add(1, Ordering::Relaxed);
                if request(&address, &format!("POST /orders/{order}")).as_deref() == Some("confirmed\n") {
                    let confirmation = Confirmation { order, server: server.clone(), time: Instant::now() };
                    records.lock().unwrap().confirmations.push(confirmation);
                }
                sleep(PAUSE);
            }
        });
    }

    pub(super) fn leave(&self, server: &str) {
        self.0.lock().unwrap().servers.remove(server);
    }

    /// Returns when no order is on its way any more.
    pub(super) fn leave_all(&self) {
        self.0.lock().unwrap().servers.clear();
        sleep(3 * TIMEOUT);
    }

    pub(super) fn confirmed(&self) -> BTreeSet<u64> {
        self.0.lock().unwrap().confirmations.iter().map(|confirmation| confirmation.order).collect()
    }

    pub(super) fn confirmed_before(&self, end: Instant) -> BTreeSet<u64> {
        let records = self.0.lock().unwrap();
        records.confirmations.iter().filter(|entry| entry.time < end).map(|entry| entry.order).collect()
    }

    /// Gives some orders up, and returns the times of their confirmations.
    pub(super) fn forget(&self, orders: &[u64]) -> Vec<Instant> {
        let mut records = self.0.lock().unwrap();
        records
            .confirmations
            .extract_if(.., |entry| orders.contains(&entry.order))
            .map(|entry| entry.time)
            .collect()
    }

    /// Returns the times of the confirmations since a moment. The victim does not count, because it may be cut off.
    pub(super) fn times_since(&self, start: Instant, victim: &str) -> Vec<Instant> {
        let records = self.0.lock().unwrap();
        let counted =
            records.confirmations.iter().filter(|entry| entry.time > start && entry.server != victim);
        counted.map(|entry| entry.time).collect()
    }

    /// Returns the longest time without a confirmation since a moment, in seconds.
    pub(super) fn longest_gap(&self, start: Instant, victim: &str) -> f64 {
        let times = [vec![start], self.times_since(start, victim), vec![Instant::now()]].concat();
        times.windows(2).map(|pair| pair[1].duration_since(pair[0])).max().unwrap().as_secs_f64()
    }
}

impl Drop for Customer {
    fn drop(&mut self) {
        if let Ok(mut records) = self.0.lock() {
            records.servers.clear();
        }
    }
}

/// Returns the body of a successful response.
pub(super) fn request(address: &str, line: &str) -> Option<String> {
    let mut stream = TcpStream::connect_timeout(&format!("{address}:80").parse().unwrap(), TIMEOUT).ok()?;
    stream.set_read_timeout(Some(TIMEOUT)).ok()?;
    let head = format!(
        "{line} HTTP/1.1\r\nHost: shop.example.com\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
    );
    stream.write_all(head.as_bytes()).ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    Some(response.strip_prefix("HTTP/1.1 20")?.split_once("\r\n\r\n")?.1.to_owned())
}
