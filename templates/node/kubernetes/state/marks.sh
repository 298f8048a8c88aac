# --- the records of Kubernetes ---------------------------------------------------------------------------------------
# Owns their folder.

# It has the downloaded release, earlier tokens, the log of a restore, and these marks of unfinished work: `stopped` for a restore,
# `leaving`, and the `new-token`.
K8S_STATE=$STATE/kubernetes
