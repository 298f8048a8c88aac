//! Turns a topology whose public fields a program has changed into an error, where it would cause a panic.

use std::panic::{AssertUnwindSafe, catch_unwind};

use rancher_topology::Topology;

use super::{RenderError, Rendered, Selection};

/// Runs `render` unless the handles are known to be wrong.
///
/// The model has too many fields to check each combination. So a panic is caught as well. Nothing that it leaves half
/// done is used again: the inputs are shared references, and the files are dropped.
pub(super) fn guarded(
    topology: &Topology,
    selection: &Selection,
    render: impl FnOnce() -> Result<Rendered, RenderError>,
) -> Result<Rendered, RenderError> {
    if let Some(field) = topology.inconsistent_field() {
        return Err(RenderError::Inconsistent(format!(
            "its field `{field}` has been changed; edit its `Document` instead"
        )));
    }
    if selection.node.is_some_and(|node| node.position() >= topology.nodes.len()) {
        return Err(RenderError::Inconsistent("the selected node belongs to another topology".to_owned()));
    }
    catch_unwind(AssertUnwindSafe(render)).unwrap_or_else(|panic| {
        let text = panic
            .downcast_ref::<String>()
            .map(String::as_str)
            .or_else(|| panic.downcast_ref::<&str>().copied());
        let cause = format!(
            "an output failed ({}), which is a bug unless a program has changed it",
            text.unwrap_or("a panic")
        );
        Err(RenderError::Inconsistent(cause))
    })
}
