# --- images on their way to the disk ---------------------------------------------------------------------------------
# Owns the record of a load or a pull.

# During a transfer: the names of its images on the first line, and then the ids of the images that were here before.
TRANSFER=$STATE/transfer
# A boot removes this file.
TRANSFER_OF_THIS_BOOT=/run/rancher-gen-transfer
# It exists from the discovery of a cut transfer until the next healthy installation.
CUT_TRANSFER=$STATE/cut-transfer

forget_cut_transfer() { remove_for_good "$CUT_TRANSFER"; }

record_transfer() { # NAMES, and the IDS of the present images
    change touch "$TRANSFER_OF_THIS_BOOT"
    write_file "$TRANSFER" "$1" "$2"
}

has_transfer() { [ -e "$TRANSFER" ]; }

is_transfer_of_this_boot() { [ -e "$TRANSFER_OF_THIS_BOOT" ]; }

transferred_names() { head -n1 "$TRANSFER"; }

was_here_before_transfer() { file_has_line "$TRANSFER" "$1"; } # ID

forget_transfer() { remove_for_good "$TRANSFER"; }

record_cut_transfer() { write_file "$CUT_TRANSFER" "cut: $1"; } # NAMES

has_cut_transfer() { [ -e "$CUT_TRANSFER" ]; }
