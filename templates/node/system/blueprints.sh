# --- copies of containers --------------------------------------------------------------------------------------------
# Owns the creation of a container with the settings of another one. Docker's client has no command for that.
# Source: Docker Engine API, "Create a container", whose body has the Config and the HostConfig of `docker inspect`.

# With a dot and the name of a container: the one that is only copied, and never starts.
DRAFT=rancher-gen-draft

# `body` is that JSON. It has secrets, so it is on no disk and on no command line.
declare -A BLUEPRINT=()

read_blueprint() { # CONTAINER
    local id config host_config
    # With `.Id`, the client passes on the engine's own JSON, also the keys that it does not know.
    # shellcheck disable=SC2016 # Docker expands it
    ask_docker inspect --type=container -f '{{.Id}}|{{.Image}}|{{.Config.Image}}|{{index .Config.Labels "com.docker.compose.config-hash"}}|'\
'{{.HostConfig.LogConfig.Type}}|{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}:{{.MaximumRetryCount}}{{end}}|'\
'{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}
{{json .Config}}
{{json .HostConfig}}' "$1"
    {
        IFS='|' read -r id 'BLUEPRINT[image_id]' 'BLUEPRINT[image]' 'BLUEPRINT[hash]' 'BLUEPRINT[log_driver]' 'BLUEPRINT[policy]' 'BLUEPRINT[networks]'
        IFS= read -r config
        IFS= read -r host_config
    } <<<"$ANSWER"
    BLUEPRINT[policy]=${BLUEPRINT[policy]%:0}
    BLUEPRINT[body]="${config%\}},\"HostConfig\":$host_config}"
    # Without a `hostname`, Docker names a container after its id.
    replace_in_blueprint "\"Hostname\":\"${id:0:12}\"" '"Hostname":""'
}

# Within a string of JSON, each quote has a backslash. So no text of a user can look like a key with its value.
replace_in_blueprint() { # OLD NEW
    local body=${BLUEPRINT[body]} before
    before=${body%%"$1"*}
    if [ "$before" != "$body" ]; then BLUEPRINT[body]=$before$2${body:${#before}+${#1}}; fi
}

edit_blueprint() { # KEY TEXT
    if [[ ${BLUEPRINT[body]} =~ \""$1"\":\"[^\"]*\" ]]; then replace_in_blueprint "${BASH_REMATCH[0]}" "\"$1\":\"$2\""; fi
}

# The copy has no restart policy and no aliases. It prints the reason of a failure.
create_from_blueprint() { # NAME IMAGE
    local request answer network policy='"RestartPolicy":[{][^}]*[}]'
    replace_in_blueprint "\"Image\":\"${BLUEPRINT[image]}\"" "\"Image\":\"$2\""
    if [[ ${BLUEPRINT[body]} =~ $policy ]]; then replace_in_blueprint "${BASH_REMATCH[0]}" '"RestartPolicy":{"Name":"no"}'; fi
    # Before API 1.44, a new container can have only one network.
    edit_blueprint NetworkMode "${BLUEPRINT[networks]%% *}"
    # Docker gives a request up when its client has nothing more to send, so the pipe stays open.
    exec {request}<> <(:)
    printf 'POST /containers/create?name=%s HTTP/1.0\r\nHost: docker\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' \
        "$1" "${#BLUEPRINT[body]}" "${BLUEPRINT[body]}" 1>&"$request" 2>&- &
    answer=$(docker system dial-stdio <&"$request" 2>&1)
    exec {request}<&-
    if [[ $answer != *'HTTP/1.'?' 201 '* ]]; then echo "$answer" && return 1; fi
    for network in ${BLUEPRINT[networks]#* }; do docker network connect "$network" "$1" || return; done
}
