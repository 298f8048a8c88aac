# Creates a stand-in or a scratch copy from a folder with its compose file and secrets.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
create_twin() { # FOLDER, an OPTION of `up`, and the COMMAND of Compose
    bash -ec '[ ! -e "$0/prepare.sh" ] || bash "$0/prepare.sh"
        set -a
        [ ! -e "$0/secrets/encoded.env" ] || . "$0/secrets/encoded.env"
        exec "${@:2}" -f "$0/compose.yaml" up "$1"' "$@"
}
