//! An entry of `volumes`, in Docker's short syntax.

/// A folder of the node or a named volume, with its place in a container: `SOURCE:TARGET[:MODES]`.
///
/// ```
/// use rancher_topology::scalar::Mount;
///
/// let mount = Mount::of("/srv/site:/www:z,ro");
/// assert_eq!(mount, Some(Mount { source: "/srv/site", target: "/www", is_read_only: true }));
/// assert_eq!(Mount::of("/cache"), None);
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mount<'a> {
    /// The path on the node, or the name of the volume, as written.
    pub source: &'a str,
    /// The path in the container, as written.
    pub target: &'a str,
    /// `true` if the modes include `ro`.
    pub is_read_only: bool,
}

impl<'a> Mount<'a> {
    /// Splits an entry. Returns `None` for an anonymous volume, which has no source.
    #[must_use]
    pub fn of(entry: &'a str) -> Option<Self> {
        let (source, rest) = entry.split_once(':')?;
        let (target, modes) = rest.split_once(':').unwrap_or((rest, ""));
        Some(Self { source, target, is_read_only: modes.split(',').any(|mode| mode == "ro") })
    }
}
