# Owns the format of `docker inspect` that defines a build. Any change of its output voids the builds in the history of each cluster.
# Versions of Docker differ in the order of keys, and in whether they print empty values. Docker 1.10 lists no layers.
# Docker before 25 drops StartInterval. The labels that are left out say when and with which program the image was built.
# `rancher-gen deploy` reads the texts in single quotes too, for the images that it builds.
# shellcheck disable=SC2016 # Docker expands it
BUILD_FORMAT='{{with index . "RootFS"}}{{or (index . "Layers") (index $ "Id")}}{{else}}{{index . "Id"}}{{end}}{{with index . "Config"}}'\
'{{with index . "User"}} User={{printf "%+q" .}}{{end}}'\
'{{with index . "Env"}} Env={{printf "%+q" .}}{{end}}'\
'{{with index . "Entrypoint"}} Entrypoint={{printf "%+q" .}}{{end}}'\
'{{with index . "Cmd"}} Cmd={{printf "%+q" .}}{{end}}'\
'{{with index . "WorkingDir"}} WorkingDir={{printf "%+q" .}}{{end}}'\
'{{with index . "StopSignal"}} StopSignal={{printf "%+q" .}}{{end}}'\
'{{with index . "Shell"}} Shell={{printf "%+q" .}}{{end}}'\
'{{range $key, $_ := index . "ExposedPorts"}} ExposedPorts={{printf "%+q" $key}}{{end}}'\
'{{range $key, $_ := index . "Volumes"}} Volumes={{printf "%+q" $key}}{{end}}'\
'{{range $key, $value := index . "Healthcheck"}}{{if eq $key "Test" "Interval" "Timeout" "Retries"}}'\
' {{$key}}={{printf "%+q" $value}}{{end}}{{end}}{{range $key, $value := index . "Labels"}}'\
'{{if not (eq $key "org.opencontainers.image.created" "org.label-schema.build-date" "com.docker.compose.version")}}'\
' {{printf "%+q=%+q" $key $value}}{{end}}{{end}}{{end}}'
