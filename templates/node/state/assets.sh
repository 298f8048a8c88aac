# --- the assets of neighbouring versions -----------------------------------------------------------------------------
# Owns the removal of their folder. assets.sh fills it.

ASSETS=$STATE/assets

has_assets() { [ -e "$ASSETS" ]; }

forget_assets() { change rm -rf "$ASSETS"; }
