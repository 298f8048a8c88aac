# --- restic ----------------------------------------------------------------------------------------------------------
# Owns the meaning of its messages.

# restic 0.14 has one exit code for all failures. S3 also says of a wrong access key that it does not exist.
lacks_repository() { # MESSAGES of restic
    local pattern='repository does not exist|unable to open config file: .*((file|specified key|specified bucket|<config/>) does not exist|no such file)'
    [[ $1 =~ $pattern ]]
}
