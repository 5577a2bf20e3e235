# Builds a Debian 13 guest in the directory $1: root.img, vmlinuz and initrd. Runs as root.
set -eu
export LC_ALL=C.UTF-8 PATH=/usr/sbin:/usr/bin:/sbin:/bin
dir=$1
tree=$dir/tree
trap 'rm -rf --one-file-system "$tree"' EXIT

mmdebstrap --variant=apt \
  --include=linux-image-cloud-amd64,systemd-sysv,udev,dbus,libpam-systemd,iproute2,procps,openssh-server,sudo,xfsprogs,zstd,openjdk-21-jre-headless \
  --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/doc/*' \
  trixie "$tree"

chroot "$tree" sh -eu <<'END'
useradd --create-home --shell /bin/bash --password '*' ops
echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops
echo vm >/etc/hostname
echo '127.0.0.1 localhost vm' >/etc/hosts
: >/etc/resolv.conf

# The keys and the address arrive as systemd credentials at each boot, so the image holds no secret.
rm -f /etc/ssh/ssh_host_*
cat >/etc/ssh/sshd_config.d/vm.conf <<'SSHD'
PermitRootLogin no
HostKey /run/credentials/@system/vm.host_key
AuthorizedKeysCommand /usr/bin/cat /run/credentials/@system/vm.authorized_keys
AuthorizedKeysCommandUser root
SSHD
systemctl enable systemd-networkd.service

# With nofail, the machine boots without its data disk, as a cloud's machines do.
mkdir /data
cat >/etc/fstab <<'FSTAB'
/dev/vda / ext4 defaults 0 1
LABEL=data /data xfs noatime,nofail 0 0
FSTAB

# These units cost CPU time, which is scarce under emulation.
systemctl mask user@.service user-runtime-dir@.service apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer \
  fstrim.timer xfs_scrub_all.timer getty.target serial-getty@.service systemd-networkd-wait-online.service \
  systemd-firstboot.service sshd-keygen.service apparmor.service ldconfig.service
/usr/lib/systemd/systemd-update-done
END

cp "$tree"/boot/vmlinuz-* "$dir/vmlinuz"
cp "$tree"/boot/initrd.img-* "$dir/initrd"
mkfs.ext4 -q -d "$tree" "$dir/root.img" 6G
chmod 644 "$dir/vmlinuz" "$dir/initrd" "$dir/root.img"
