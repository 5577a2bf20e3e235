
# As on Ubuntu 26.04, uutils replaces GNU's coreutils except cp, mv and rm, and GNU's programs get the prefix gnu.
for program in /usr/lib/cargo/bin/coreutils/*; do
    name=${program##*/}
    case $name in cp | mv | rm) continue ;; esac
    if dpkg-query --listfiles coreutils | grep -qxF "/usr/bin/$name"; then
        dpkg-divert --quiet --local --rename --divert "/usr/bin/gnu$name" --add "/usr/bin/$name"
        /usr/lib/cargo/bin/coreutils/ln -s "$program" "/usr/bin/$name"
    fi
done

dpkg-divert --quiet --local --rename --divert /usr/bin/sudo.ws --add /usr/bin/sudo
ln -s sudo-rs /usr/bin/sudo
# sudo-rs warns about the settings that it does not know.
printf '%s\n' 'root ALL=(ALL:ALL) ALL' '@includedir /etc/sudoers.d' >/etc/sudoers

# As on a rented server, root cannot log in.
sed -i 's/^PermitRootLogin .*/PermitRootLogin no/' /etc/ssh/sshd_config.d/weir.conf
