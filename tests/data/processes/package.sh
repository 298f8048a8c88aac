#!/bin/bash
# Makes `ledger` the only package of this machine's repository. Like Debian's servers, it creates a user and starts at once.
set -eu
mkdir -p /var/ledger/package/{DEBIAN,etc/default,lib/systemd/system,usr/bin}
cd /var/ledger/package
printf '%s\n' 'Package: ledger' 'Version: 1' 'Architecture: all' 'Maintainer: nobody' 'Description: a server' >DEBIAN/control
printf '%s\n' /etc/ledger.conf /etc/default/ledger >DEBIAN/conffiles
echo packaged >etc/ledger.conf
echo LEVEL=packaged >etc/default/ledger
cat >usr/bin/ledger <<'END'
#!/bin/bash
if grep broken /etc/ledger.conf; then exit 3; fi
trap 'echo "reload $(cat /etc/ledger.conf)" >>/var/lib/ledger/log' HUP
echo "start $(cat /etc/ledger.conf) $LEVEL $TOKEN" >>/var/lib/ledger/log
sleep infinity &
while :; do wait; done
END
cat >lib/systemd/system/ledger.service <<'END'
[Service]
User=ledger
EnvironmentFile=/etc/default/ledger
ExecStart=/usr/bin/ledger
ExecReload=/bin/kill -HUP $MAINPID
[Install]
WantedBy=multi-user.target
END
cat >DEBIAN/postinst <<'END'
#!/bin/sh -e
useradd --system --user-group ledger
install -d -o ledger /var/lib/ledger
echo generated >/etc/ledger.extra
# PostgreSQL's package asks in this way whether it may create a cluster.
pg_conftool /usr/share/postgresql-common/createcluster.conf show -bs create_main_cluster >/var/ledger/main || true
systemctl enable ledger
deb-systemd-invoke start ledger.service
END
chmod +x DEBIAN/postinst usr/bin/ledger
cd ..
dpkg-deb -b package ledger.deb
printf 'Filename: ledger.deb\nSize: %s\nSHA256: %s\n' "$(stat -c %s ledger.deb)" "$(sha256sum <ledger.deb | cut -d' ' -f1)" |
    cat package/DEBIAN/control - >Packages
rm /etc/apt/sources.list
echo 'deb [trusted=yes] file:/var/ledger ./' >/etc/apt/sources.list
