#!/bin/bash
# Makes a test machine look like Debian's image on AWS. Everything that it would download comes from stand-ins.
set -euo pipefail
rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*

mkdir -p /root/agent/DEBIAN /root/agent/lib/systemd/system
printf '%s\n' 'Package: amazon-ssm-agent' 'Version: 1' 'Architecture: all' 'Maintainer: test' 'Description: stand-in' >/root/agent/DEBIAN/control
printf '%s\n' '[Service]' 'ExecStart=/bin/sleep infinity' '[Install]' 'WantedBy=multi-user.target' \
    >/root/agent/lib/systemd/system/amazon-ssm-agent.service
dpkg-deb -b /root/agent
cat >/usr/local/bin/curl <<'END'
#!/bin/bash
[ "${*: -1}" = "https://s3.eu-west-1.amazonaws.com/amazon-ssm-eu-west-1/latest/debian_$(dpkg --print-architecture)/amazon-ssm-agent.deb" ] &&
    cp /root/agent.deb "${*: -2:1}"
END
chmod +x /usr/local/bin/curl

# cloud-init reads the user data from the disk, and asks no metadata service.
mkdir -p /var/lib/cloud/seed/nocloud
echo 'instance-id: test' >/var/lib/cloud/seed/nocloud/meta-data
cat >/etc/cloud/cloud.cfg.d/99-test.cfg <<'END'
datasource_list: [NoCloud]
network: {config: disabled}
cloud_init_modules: [write-files]
cloud_config_modules: [runcmd]
cloud_final_modules: [scripts-user]
END
