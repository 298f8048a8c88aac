# --- an installation of packages -------------------------------------------------------------------------------------
# Owns the record of the units that were enabled before it.

# The units that were enabled before the packages came. The file exists while packages are being installed.
ENABLED_BEFORE=$STATE/enabled-before-packages

record_enabled_services() { write_file "$ENABLED_BEFORE" "$(echo none && enabled_services)"; }

is_installing_packages() { [ -e "$ENABLED_BEFORE" ]; }

newly_enabled_services() { enabled_services | grep -vxFf "$ENABLED_BEFORE"; }

forget_enabled_services() { remove_file "$ENABLED_BEFORE"; }
