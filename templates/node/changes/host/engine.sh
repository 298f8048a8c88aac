# --- Docker, where there is none ----------------------------------------------------------------------------------
# Owns the installation of Docker and of the kernel modules that it needs.

add_apt_repository() {
    local release
    release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    if [ -n "$(apt-cache madison docker-ce)" ]; then return; fi
    say "  add the package repository $ENGINE_REPOSITORY"
    run "${APT[@]}" install ca-certificates # never empty
    change mkdir -p /etc/apt/keyrings
    waiting_for "$ENGINE_REPOSITORY" '' change download "$ENGINE_REPOSITORY/gpg" /etc/apt/keyrings/docker.asc ||
        die "$ENGINE_REPOSITORY cannot be reached, and nothing was changed. Install Docker $ENGINE and its Compose plugin, then run this again"
    write_file /etc/apt/sources.list.d/docker.list "deb [signed-by=/etc/apt/keyrings/docker.asc] $ENGINE_REPOSITORY $release stable"
    run "${APT[@]}" update # never empty
}

install_with_apt() {
    local version packages
    run "${APT[@]}" update # never empty
    version=$(apt_version docker.io)
    if [ -n "$version" ]; then
        packages=("docker.io=$version" ${ENGINE_PACKAGES[@]+"${ENGINE_PACKAGES[@]}"})
        case " ${packages[*]} " in *" docker-compose-plugin "*) add_apt_repository ;; esac
    else
        add_apt_repository
        version=$(apt_version docker-ce)
        [ -n "$version" ] || die "no package has Docker $ENGINE. Write one of these as \`engine\`: $(apt-cache madison docker-ce | sed 's/.*| *5:\([0-9.]*\).*/\1/' | tr '\n' ' ')"
        packages=("docker-ce=$version" "docker-ce-cli=$version" containerd.io docker-compose-plugin)
    fi
    run "${APT[@]}" install --no-install-recommends "${packages[@]}" # never empty
}

install_with_yum() {
    local yum=yum
    if command -v dnf >/dev/null 2>&1; then yum=dnf; fi
    say "  add the package repository $ENGINE_REPOSITORY"
    waiting_for "$ENGINE_REPOSITORY" '' change download "$ENGINE_REPOSITORY/docker-ce.repo" /etc/yum.repos.d/docker-ce.repo ||
        die "$ENGINE_REPOSITORY cannot be reached, and nothing was changed. Install Docker $ENGINE and its Compose plugin, then run this again"
    run "$yum" -y install "docker-ce-${ENGINE}[-.]*" "docker-ce-cli-${ENGINE}[-.]*" containerd.io docker-compose-plugin
}

# Without a version, dnf installs the modules of the newest kernel, which may not be the running one.
install_kernel_modules() {
    local package
    if ! lacks_kernel_modules; then return; fi
    package=$KERNEL_MODULES-$(uname -r)
    say "$NODE: the kernel has no addrtype match for iptables. Install $package"
    waiting_for dnf '' change dnf -qy install "$package" ||
        die "$package cannot be installed, and nothing was changed. Run \`dnf install kernel $KERNEL_MODULES\`, reboot, then run this again"
}

compose_package() { # what to install where only Compose is missing
    local name
    case $COMPOSE in
    */docker-compose) echo "Install docker-compose 1 as $COMPOSE" ;;
    *)
        name=$(printf '%s\n' ${ENGINE_PACKAGES[@]+"${ENGINE_PACKAGES[@]}"} docker-compose-plugin | grep -m1 compose)
        echo "Install the package $name${ENGINE_REPOSITORY:+; docker-compose-plugin is in $ENGINE_REPOSITORY}"
        ;;
    esac
}

# An engine that is there stays as it is, whatever its version.
install_engine() {
    if [ -z "$COMPOSE" ] || command -v docker >/dev/null 2>&1; then return; fi
    [ -n "$ENGINE_REPOSITORY" ] ||
        die "Docker is not installed here, and no package repository has version $ENGINE for this system. Install it and Compose, then run this again"
    progress engine
    say "$NODE: Docker is not installed here. Install version $ENGINE"
    if [ -n "$DRY" ]; then return; fi
    if command -v apt-get >/dev/null 2>&1; then install_with_apt; else install_with_yum; fi
    run systemctl enable docker
    start_engine
}

start_engine() {
    local told
    try_to_run systemctl start docker && return
    explain_unit docker.service
    die "$told"
}

# containerd reads its limits at its start, and running containers outlive it. Some units of Docker require it, and would restart too.
apply_limits_of_containerd() {
    local drop_in=containerd.service.d/rancher-gen.conf started
    [[ -e $HERE/systemd/$drop_in && (-n $INTERRUPTED || ${PUT[*]-} == *"$drop_in"*) ]] && unit_is_active containerd.service || return 0
    if [[ ${PUT[*]-} != *"$drop_in"* ]]; then
        started=$(start_time_of_unit containerd.service)
        newer "$UNITS/$drop_in" "$started" || return 0
    fi
    if [ -n "$DRY" ] && is_installed; then
        say "  note: containerd restarts for its limit of open files. The containers keep running, and get that limit at their next start"
    fi
    run systemctl restart --job-mode=ignore-dependencies containerd.service
}
