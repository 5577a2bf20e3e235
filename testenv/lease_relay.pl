# Usage: lease_relay.pl ADDRESS PORT
#
# Connects standard input and output to a TCP port. Every Debian system has Perl, and Bash's /dev/tcp cannot set TCP_NODELAY.
use strict;
use Socket qw(:DEFAULT IPPROTO_TCP TCP_NODELAY);

sub copy {
    my ($from, $to) = @_;
    while (sysread $from, my $data, 65536) {
        substr($data, 0, syswrite($to, $data) // return, '') while length $data;
    }
}

my ($address, $port) = @ARGV;
$SIG{PIPE} = 'IGNORE';
socket my $peer, AF_INET, SOCK_STREAM, 0 or exit 1;
setsockopt $peer, IPPROTO_TCP, TCP_NODELAY, 1;
connect $peer, pack_sockaddr_in($port, inet_aton($address)) or exit 1;
my $sender = fork() // exit 1;
if (!$sender) {
    copy(\*STDIN, $peer);
    shutdown $peer, SHUT_RDWR;
    exit;
}
copy($peer, \*STDOUT);
kill KILL => $sender;
wait;
