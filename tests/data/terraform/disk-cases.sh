#!/bin/bash
# Runs ./disk.sh in a mount namespace whose /dev has only two loop devices, under the names of NVMe disks.
set -euxo pipefail
PATH=$PWD:$PATH:/usr/sbin
truncate -s 1G other.img data.img
devices=("$(losetup -f --show other.img)" "$(losetup -f --show data.img)")
read -ra numbers <<<"$(stat -c '%Hr %Lr' "${devices[@]}" | xargs)"
mount -t tmpfs none /dev
mount -t tmpfs none /srv
mknod /dev/null c 1 3
mknod /dev/zero c 1 5
mknod /dev/urandom c 1 9
mknod /dev/nvme1n1 b "${numbers[@]:0:2}"
mknod /dev/nvme2n1 b "${numbers[@]:2:2}"
trap 'losetup -d /dev/nvme1n1 /dev/nvme2n1' EXIT
sed -i 's|^MOUNT=/srv$|MOUNT=/srv/disk|' disk.sh

attach_as() {
    printf '#!/bin/bash\nhead -c 3072 /dev/zero\nif [[ $* == *nvme2n1 ]]; then echo -n %s; else echo -n sdf; fi\nhead -c 1000 /dev/zero\n' "$1" >nvme
    chmod +x nvme
}
refuses() {
    if WAIT_SECONDS=0 bash disk.sh 2>told; then exit 1; fi
    grep -F "$1" told
}

attach_as sdg
refuses 'no disk is attached as /dev/sdp'
attach_as /dev/sdp
mkdir /srv/disk && touch /srv/disk/old
refuses 'which the data disk would hide'
grep 'Then follow https://.*/aws/disks.md#' told
rm /srv/disk/old
# The source of this mount is /srv/disk within its file system, as for a container on a node.
mkdir -p /srv/srv/disk /srv/container && mount --bind /srv/srv/disk /srv/container
refuses 'a running container uses /srv/disk'
umount /srv/container

mkswap -q /dev/nvme2n1
refuses 'neither empty nor an ext4'

# A new encrypted volume has random bytes.
head -c 1M /dev/zero | openssl enc -aes-128-ctr -K 01 -iv 01 >/dev/nvme2n1
bash disk.sh | grep 'formatting the empty disk /dev/nvme2n1'
[ -z "$(ls -A /srv/disk)" ]
echo order >/srv/disk/data
bash disk.sh

# A new machine gets the disk.
umount /srv/disk
bash disk.sh
grep order /srv/disk/data

umount /srv/disk
head -c 4096 /dev/zero >/dev/nvme2n1
refuses 'has a damaged file system'
if blkid -p /dev/nvme1n1; then exit 1; fi

mkdir -p root/etc/systemd/system
cp rancher-gen-disk.service root/etc/systemd/system
systemctl --root=root enable rancher-gen-disk.service
[ -L root/etc/systemd/system/docker.service.requires/rancher-gen-disk.service ]
