#!/bin/bash
# Installs this node. Rendered by rancher-gen, the same on every node; node.conf says which.
#
#   install.sh                   install the files, load the firewall, change the services, wait until they are healthy;
#                                if the firewall changes, everything else waits until you confirm that you can still connect
#   install.sh --confirm         keep the firewall, and make the changes that wait for it
#   install.sh --restart         restart the containers whose configuration files have changed, one after the other
#   install.sh --pull            install Docker and packages where they are needed, and pull the images; no service changes
#   install.sh --open            let the installed firewall also allow what the rules of this folder allow
#   install.sh --health          check the installed services once, and change nothing; exits 0 if all are healthy, 1 if one is not, 3
#                                if nothing is installed
#   install.sh --problems        list the problems that `rancher-gen status` and the alerts report, with tabs between the fields
#   install.sh --test-alert      on a reporter of alerts, send a test message
#   install.sh --data            list the stored data: `used` or `left`, the service and the folder, with tabs between
#   install.sh --job JOB         only run a job of this folder, unless its version has succeeded; install.sh does that first anyway
#   install.sh --run JOB         run an installed job now, and wait for its end
#   install.sh --stand-in NAME   start this folder's version of a container beside it, to serve until the next installation has ended
#   install.sh --uninstall       stop the services of this node and remove the installed files; the data, the firewall and the
#                                automatic updates stay
#   install.sh --hand-back       uninstall, and start the containers again that `takes-over` has stopped
#
#   --dry-run                    print what would be done, and do nothing
#   --diff                       also print the lines that change in the installed files, except in files with secrets
#   --secrets FILE               put the NAME=VALUE lines of FILE into secrets.env when the services change
#   --mode managed|static        which of the node's modes is enabled; by default the enabled one, or managed
#   --way-back SECONDS           how long the firewall waits for the confirmation before the old one returns; default 120
#   --no-way-back                keep the firewall at once, for a run that nobody watches
#   --succeeded JOB              this folder's version of a job has succeeded on its other nodes; can be repeated
#   --hold                       run no job, and leave the services that wait for one as they are, except for jobs of --succeeded
#   --skip-jobs                  run no job, and wait for none: to go back to an earlier version
#   --leave SERVICE              start a service whose data is gone, has moved to another node, or is an incomplete copy; can be repeated
#   --accept ID                  go on despite one kind of refusal; can be repeated:
#       edited-files             installed files that were edited on a node are replaced
#       firewall-removal         a node loses its firewall
#       other-authority          running members do not trust a new certificate
#       ufw                      ufw can drop the packets of Kubernetes
#       shared-data              another container writes to the same data
#       take-over-data           a take-over leaves data behind, or starts a service without it
#       removed-containers       the node is handed back although old containers are gone
#       other-token              a token of Kubernetes is installed that the cluster does not have
#       stopped-server           a server of Kubernetes starts that was stopped for a restore
#       missing-mount            a read-only mount is missing, and becomes an empty folder
#       port-in-use              another program holds a port that a service needs
#       leased-address           flannel can take the virtual address of Kubernetes
#       backup-differs           restored data differs from the facts of its dump
#       failed-statements        a restore leaves out the statements of a dump that fail
#       backup-password          the nodes get a password that does not open the backups
#       backup-login             the nodes get a key that does not open the storage of the backups
#       shared-backups           another cluster can no longer open the backups
#       database-password        clients get a password that their database may not have
#       undeclared-traffic       recorded connections of containers are blocked
#   --force                      accept all of the above up to stopped-server
#   --any-host                   do not check that this is the right host
#   --root DIR                   install the files below DIR, enable the units there and start nothing: for images
#
# On a node of Kubernetes:
#   --found                      start a new, empty cluster on this server; without it, a node only joins
#   --restore SNAPSHOT           make this server the only member, with the state of a snapshot; stop all servers first
#   --rejoin                     set this server's data aside, and join the restored cluster
#   --no-wait                    do not wait until the node has joined
#   --kubernetes ACTION          restart, rotate-certificates or leave; on a server also snapshot, charts, kubeconfig, rotate-token,
#                                stop, and drain=NODE, uncordon=NODE, forget=NODE or forget-password=NODE
#
# For `rancher-gen deploy`, the playbook and update.py:
#   --result                      end with the line `result {JSON}`
#   --progress                    print a line `progress ID [NAME]` when the node turns to other work
#   --then                        between two actions of the same kind: run the second one if the first has succeeded
#   --twice NAME                  with `--beside start`, make this stand-in a temporary one; can be repeated
#   --holder TEXT [--lease S]     with --status and --inspect, take the lock of a deployment for S seconds; with other actions, renew it
#   --planning                    with --holder, say that no step runs yet, so that no alert is muted
#   --copy ID                     with --received and --moved, name the copy, so that the records of both nodes can be matched
#   --earlier SECRET              take its value from before an unfinished deployment; can be repeated
#   --keep SERVICE                leave a service as it is, even if this folder lacks it; can be repeated
#   --reboot-need                 also report whether the node needs a reboot
#   --restoring                   accept an earlier version and token of Kubernetes, for a restore
#   --status                     report health, data and records
#   --inspect                    report the same, and the changes of a dry run
#   --records                    report only the machine, its history and its recorded versions
#   --lock                       only renew the lock
#   --unlock                     release the lock
#   --take-lock                  take the lock from another deployment, which then changes nothing more
#   --send FOLDER                stop the users of a folder or volume, and print it as a tar archive
#   --resume                     start these users again
#   --receive FOLDER             unpack a tar archive from standard input
#   --checksum FOLDER            print a digest of the contents, to compare a copy with its original
#   --received SERVICE FOLDER    record a complete copy on the new node
#   --moved SERVICE FOLDER       record it on the old node, where the service stays stopped
#   --add-gates                  let HAProxy also apply the restrictions on standard input, until --remove-gates
#   --remove-gates               leave HAProxy with the rules of the installed version alone
#   --drain ADDRESS SECONDS      send no new clients from this node's HAProxy to a target, and wait for its sessions; commas separate
#                                several addresses
#   --undrain ADDRESS SECONDS    return the target, and wait for its health check
#   --beside STEPS NAMES         `start` stand-ins that the next installation keeps, `observe` them, let them `serve`, `confirm` that
#                                they bear their first clients, or `withdraw` them; both lists have commas
#   --follow SWITCHES            send the requests of this node's HAProxy to such stand-ins: ADDRESS:OLD-PORT:NEW-PORT, with commas
#   --mesh ACTION                report the public `key`, `join` the members on standard input, `await=NAME,NAME` their handshakes,
#                                `revert` a new port or endpoint, or `leave` the mesh
#   --visit REQUESTS             print the HTTP status for each line: ADDRESS PORT SCHEME HOST PATH
#   --acme ACTION                run export-key, import-key or order of /etc/haproxy/acme.sh
#   --backup WORDS               a step of `rancher-gen restore`, as one argument: list, search, aside, spans, locales, room, receive,
#                                freeze, halt, renew, begin or end SERVICE; stage, copy, replace, exchange or load SERVICE CHOICE;
#                                stop or resume NAMES
#   --members WORDS              a change of members, as one argument: add, promote or remove SERVICE MEMBER ADDRESS; stop, reset or
#                                join SERVICE; export-key or import-key
#   --database WORDS             a change of a member of a database, as one argument: lead or renew SERVICE; found SERVICE STORE; copy
#                                SERVICE CHOICE
#   --passwords WORK             `change` them in the running containers, `add` a new one to the backups, or `retire` the former ones
#                                there
#   --await-servers JOB          wait until the servers on this node accept the connections of a job
#   --compose-file NAME          report the installed compose file of a container or job
#   --one-off NAME               write a script that runs one command in a new container of it, with the definition in this folder
#   --fetch IMAGE                pull and keep the registry's build of a tag, and leave the tag of this node where it is
#   --layers                     install Docker if it is missing, and report the layers of all images
#   --save BUILD                 print a build as an archive
#   --load IMAGE BUILD           read such an archive, and keep it if it is that build
#   --maintain WORK              mark the node as `due` for a reboot, await its `jobs`, `upgrade` the system, `reboot=SECONDS`, check
#                                that it is `rebooting`, `restart=NAME,NAME`, `look` at the health once, or `wait` for it
#   --logins WORK                `restrict` sshd to keys for two minutes, `confirm` that from a new connection, or `revert` it
#   --restore-files NAMES        give containers the configuration files of the last healthy folder again, unless they have proven the
#                                new ones
#   --erase-secrets NAMES        after --uninstall, erase these secrets, and the keys of certificates
#   --record                     store the records on standard input
#   --revert                     bring back the earlier firewall instead of confirming the new one
#
# It can be run again at any time: it changes only what differs, and finishes what an interrupted run left.
# Exits 0 when the services run and are healthy, or wait for --confirm or for a new quorum; 1 when something failed; 2 on wrong use.
#
# The parts below are in layers, and each calls only its own layer and the ones before it. Each starts with what it owns.
# shellcheck disable=SC2153
set -u

. node/base/settings.sh

. node/base/doubt.sh

. node/base/lines.sh

. node/base/actions.sh

. node/base/options.sh

. node/base/result.sh

. node/base/refusals.sh

. node/base/problems.sh

. node/base/wait.sh

. node/base/change.sh

. node/base/secrets.sh

. node/tables/*

. node/system/*

. node/state/*

. node/facts/*

. node/main.sh

# Bash reads a script as it runs it, so the most frequent requests end here without reading the rest.
if [ "${BASH_SOURCE[0]}" = "$0" ]; then end_if_quick "$@"; fi

. node/kubernetes/*

. node/checks/*

. node/changes/*

. node/actions/*

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
