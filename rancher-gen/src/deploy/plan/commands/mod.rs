//! One file for each request, with its phases in their final order and the reason for that order.

pub(super) mod deploy;
pub(super) mod kubernetes;
pub(super) mod promote;
pub(super) mod reboot;
pub(super) mod restart;
pub(super) mod restore;
pub(super) mod rollback;
pub(super) mod start_copy;
pub(super) mod uninstall;
