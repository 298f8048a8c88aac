# --- installed certificates ------------------------------------------------------------------------------------------
# Owns their folder.

# A folder for each container or process. A container mounts its folder, and a process gets a symbolic link to it.
CERTIFICATES=$ETC/certificates
