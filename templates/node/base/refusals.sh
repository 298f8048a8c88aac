# --- refusals that an option can accept ------------------------------------------------------------------------------
# Owns their ids, and the report of those that stop this run.

# --force stands for these. A new id does not belong here, because scripts pass --force without knowing about it.
FORCED_IDS='edited-files firewall-removal other-authority ufw shared-data take-over-data removed-containers other-token stopped-server'
REFUSAL_IDS="$FORCED_IDS missing-mount port-in-use leased-address backup-differs failed-statements backup-password backup-login shared-backups database-password undeclared-traffic"
REFUSED=''

add_accepted() { # ID
    if [[ $1 == *' '* || " $REFUSAL_IDS " != *" $1 "* ]]; then
        echo "install.sh: --accept needs one of: $REFUSAL_IDS" >&2
        exit 2
    fi
    ACCEPTED+=" $1"
}

accepts() { [[ "$ACCEPTED ${FORCE:+$FORCED_IDS} " == *" $1 "* ]]; } # ID

# Succeeds, and reports the id, unless an option accepts it. The caller then has to end the run.
refuses() { # ID
    if accepts "$1"; then return 1; fi
    if [[ "$REFUSED " != *" $1 "* ]]; then REFUSED+=" $1" && report_text refusals "$1"; fi
}

# Completes the message of a refusal in the folders that the playbook and update.py use.
advise_on_accepting() {
    if [[ -n $REFUSED && ($HERE == "$STATE"/update/* || $HERE == /run/rancher-gen-check/*) ]]; then
        echo "The playbook and update.py have no --accept. Pass it to \`rancher-gen deploy\`, or to install.sh on $NODE" >&2
    fi
}
