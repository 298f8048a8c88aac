# --- automatic updates and the time service --------------------------------------------------------------------------
# Owns the questions whether the node has them, and which updates they leave out.

APT_SETTINGS=/etc/apt/apt.conf.d/52rancher-gen

# A masked timer is the administrator's choice.
allows_automatic_updates() { ! unit_is_masked apt-daily-upgrade.timer; }

wants_automatic_updates() { [ -e "$HERE/apt.conf" ] && allows_automatic_updates; }

has_automatic_updates() { [ -e "$APT_SETTINGS" ] && allows_automatic_updates; }

# Prints the packages with an update that the automatic updates leave out. Fails if apt cannot tell.
# Each update from the distribution counts, because a point release also closes holes that its security archive never had.
held_updates() {
    local packages package version
    if ! packages=$(print_known_updates); then
        packages=$(waiting_updates '-security|[ ,]o=(debian|ubuntu)(,|$)') || return 1
        note_known_updates "$packages"
    fi
    while read -r package version; do
        # `reboot --upgrade` keeps Docker within `engine`, so it could not end that alert.
        if [[ $package != docker.io && $package != docker-cli ]] || [[ ${version#*:} == "$(kept_setting ENGINE)"[!0-9]* ]]; then echo "$package"; fi
    done < <(grep -Ef <(sed -n 's/^ *"\(.*\)";$/^\1/p' "$APT_SETTINGS") <<<"$packages") | uniq
}

TIMESYNCD=/lib/systemd/systemd-timesyncd

lacks_time_service() {
    [ ! -e "$TIMESYNCD" ] && ! command -v chronyd ntpd openntpd >/dev/null && has_unsynchronised_clock
}

# timedatectl does not offer a masked service.
has_stopped_time_service() {
    local answer
    has_unsynchronised_clock || return 1
    answer=$(timeout 5 timedatectl show -p CanNTP -p NTP 2>/dev/null)
    has_line "$answer" CanNTP=yes && has_line "$answer" NTP=no
}
