//! The phases that several commands share. Each one appends the steps that its subject needs, or none.

pub(super) mod certificates;
pub(super) mod firewalls;
pub(super) mod images;
pub(super) mod installations;
pub(super) mod kubernetes;
pub(super) mod logins;
pub(super) mod members;
pub(super) mod mesh;
pub(super) mod passwords;
pub(super) mod removals;
pub(super) mod restore;
pub(super) mod sites;
