package process

import (
	"strings"

	"weir/provision/remote"
)

// Limits on the process data that a machine may return. For reference, the class path built by Kafka's scripts
// is 10 KiB and its properties file is 7 KiB.
const (
	maxProcesses = 16
	maxCommand   = 128 << 10
	maxConfig    = 64 << 10
)

// functions defines the shell functions that list the processes that have one of the given classes on their
// command line. They print one fact per line, as "PID key base64". A single grep selects the candidates, which
// avoids forking for each of the hundreds of unrelated processes.
const functions = `fact() { printf '%s\t%s\t%s\n' "$pid" "$1" "$(head -c "$2" | base64 -w0)"; }
ancestors() { # PID: itself, its parent, and so on
  while [ "${1:-0}" -gt 1 ]; do
    echo "$1"
    set -- "$(sed -n 's/^PPid:[[:blank:]]*//p' "/proc/$1/status" 2>/dev/null)"
  done
}
look() { # COMMAND...: as the process's own user where root may not, as in a container
  "$@" 2>/dev/null || setpriv --reuid="$uid" --regid="$gid" --clear-groups -- "$@" 2>/dev/null
}
dependents() { # UNIT PROPERTIES: the running services that those name
  for other in $(systemctl show --property="$2" -- "$1" 2>/dev/null | tr '=' ' '); do
    case $other in weir-*) ;; *.service) if systemctl is-active --quiet "$other"; then echo "$other"; fi ;; esac
  done | sort -u
}
members() { # GROUP: the processes of a control group and those in it: number, parent and name
  grep -lsF -- "$1" /proc/[0-9]*/cgroup | head -n 200 | while read -r f; do
    sed -n 's/^Name:[[:blank:]]*\([^[:blank:]]*\).*/\1/p;s/^Pid:[[:blank:]]*//p;s/^PPid:[[:blank:]]*//p' "${f%cgroup}status" 2>/dev/null | paste -s -d ' ' -
  done | awk 'NF == 3 { print $2, $3, $1 }'
}
kept() { # PID: the program other than systemd that starts it again, what it calls it, and the file that says not to
  for above in $(ancestors "$1" | tail -n +2); do
    line=$(tr '\0' ' ' <"/proc/$above/cmdline" 2>/dev/null) || continue
    case $line in
    supervisord\ *|*/supervisord\ *)
      name=$(look cat "/proc/$1/environ" | tr '\0' '\n' | sed -n 's/^SUPERVISOR_PROCESS_NAME=//p')
      group=$(look cat "/proc/$1/environ" | tr '\0' '\n' | sed -n 's/^SUPERVISOR_GROUP_NAME=//p')
      file=$(grep -lsF -- "[program:$name]" /etc/supervisor/conf.d/* /etc/supervisord.d/* /etc/supervisor.d/* /etc/supervisord/conf.d/* | head -n 1)
      if [ -n "$file" ] && timeout 10 supervisorctl status "$group:$name" 2>/dev/null </dev/null | grep -q RUNNING; then file=${file%/*}/zz-weir-$name.${file##*.}; else file=; fi
      printf 'supervisord\t%s\t%s\n' "$group:$name" "$file"
      return ;;
    runsv\ *|*/runsv\ *)
      dir=$(readlink "/proc/$above/cwd")
      printf 'runit\t%s\t%s\n' "$dir" "$dir/down"
      return ;;
    *s6-supervise\ *|supervise\ *|*/supervise\ *|*circusd\ *|PM2\ *|*/monit\ *)
      line=${line%% *}
      printf '%s\t\t\n' "${line##*/}"
      return ;;
    esac
  done
}
owner() { sed -n "s/^$1:[[:blank:]]*[0-9]*[[:blank:]]*\\([0-9]*\\).*/\\1/p" "/proc/$pid/status"; } # Uid or Gid: the effective one
variables() { look cat "/proc/$pid/environ" | grep -zE "^($1)="; } # NAME|NAME...
options_in() { variables "$1" | tr -d "\"'" | tr '\0[:space:]' '\n' | sed "1s/^$1=//"; } # NAME: one option per line
modified() { echo "$(stat -L -c %Y -- "$1") $(date +%s) $(cut -d. -f1 /proc/uptime)"; } # FILE: its mtime, the time, the uptime
java_servers() { # CLASS...
  for class; do set -- "$@" -e "$class"; shift; done
  listening=$(awk '$4 == "0A" { n = split($2, a, ":"); printf "%s %s ", $10, a[n] }' /proc/net/tcp /proc/net/tcp6 2>/dev/null)
  for pid in $(grep -lzxF "$@" /proc/[0-9]*/cmdline 2>/dev/null | cut -d/ -f3 | head -n MAXPROCESSES); do
    uid=$(owner Uid) gid=$(owner Gid)
    program=$(look readlink "/proc/$pid/exe") dir=$(look readlink "/proc/$pid/cwd")
    case $program in */java | */java' (deleted)') ;; *) continue ;; esac
    fact stat 1024 <"/proc/$pid/stat"
    printf '%s\n' "$program" | fact program 4096
    printf '%s\n' "$dir" | fact dir 4096
    case $(look readlink "/proc/$pid/ns/pid") in ''|"$(readlink /proc/self/ns/pid)") ;; *) echo yes | fact elsewhere 8 ;; esac
    { getent passwd "$uid" || echo "$uid:"; } | cut -d: -f1 | fact user 256
    look find "/proc/$pid/fd" -lname '*.jar' -printf '%l\n' | grep -E '/(kafka_|zookeeper-)[^/]*$' | sort -u | fact jars 16384
    look find "/proc/$pid/fd" -lname 'socket:*' -printf '%l\n' | tr -dc '0-9\n' |
      awk -v listening="$listening" 'BEGIN { n = split(listening, f, " "); for (i = 1; i < n; i += 2) port[f[i]] = f[i+1] }
        $1 in port { print port[$1] }' | sort -u | fact ports 4096
    sed -n 's/^Max open files *\([0-9]*\).*/\1/p' "/proc/$pid/limits" 2>/dev/null | fact openfiles 32
    kept "$pid" | fact keeper 1024
    group=$(grep -E '^(0:|[0-9]+:name=systemd):' "/proc/$pid/cgroup" | grep -m1 '\.service')
    if [ -n "$group" ]; then
      printf '%s\n' "$group" | fact group 4096
      unit=$(printf '%s\n' "$group" | tr / '\n' | grep '\.service$' | tail -n 1)
      systemctl show --property=MainPID --value -- "$unit" 2>/dev/null | fact mainpid 32
      ancestors "$pid" | fact ancestors 4096
      path=${group#*:*:}
      members "${path%%"/$unit"*}/$unit" | fact members 16384
      if systemctl show --property=ExecStart -- "$unit" 2>/dev/null | grep -qE 'kafka-server-start|zookeeper-server-start|zkServer\.sh|kafka\.Kafka|QuorumPeerMain'; then echo yes | fact starts 8; fi
      dependents "$unit" RequiredBy,RequisiteOf,ConsistsOf,PropagatesStopTo | fact dependents 4096
      dependents "$unit" BoundBy | fact bound 4096
    fi
    config=$(tr '\0' '\n' <"/proc/$pid/cmdline" | grep -FxA1 -m1 "$@" | tail -n 1)
    case $config in /*) ;; *) config=$dir/$config ;; esac
    if [ -f "$config" ]; then fact config MAXCONFIG <"$config"; modified "$config" | fact configmodified 128; fi
    variables 'JAVA_TOOL_OPTIONS|JDK_JAVA_OPTIONS|_JAVA_OPTIONS' | fact environment MAXCOMMAND
    jaas=$({ options_in JAVA_TOOL_OPTIONS; options_in JDK_JAVA_OPTIONS; tr '\0' '\n' <"/proc/$pid/cmdline"; options_in _JAVA_OPTIONS; } |
      sed -n 's/^-Djava.security.auth.login.config==*\(file:\)*//p' | tail -n 1)
    case $jaas in ''|/*) ;; *) jaas=$dir/$jaas ;; esac
    if [ -f "$jaas" ]; then
      fact jaas MAXCONFIG <"$jaas"
      modified "$jaas" | fact jaasmodified 128
      grep -hsE '^[[:blank:]]*(login\.config\.url\.1|policy\.(expandProperties|allowSystemProperty)[[:blank:]=:]*false)' \
        "${program%/bin/java*}/conf/security/java.security" "${program%/bin/java*}/lib/security/java.security" | fact jaasoverride 256
    fi
    fact command MAXCOMMAND <"/proc/$pid/cmdline" # last: one that has ended has none, and what was told of it may be half
  done
}
`

// Homes is a shell command that prints the home directory of every user who can log in, one per line. A service
// must not take ownership of anything under these directories.
const Homes = `getent passwd | awk -F: '$7 !~ /(nologin|false)$/ { print $6 }'`

// Script returns a read-only POSIX shell fragment that describes the servers whose main class is one of
// classes, in the format that [Parse] expects.
func Script(classes ...string) string {
	text := strings.NewReplacer("MAXPROCESSES", decimal(maxProcesses), "MAXCOMMAND", decimal(maxCommand), "MAXCONFIG", decimal(maxConfig+1)).Replace(functions)
	return text + "java_servers " + remote.QuoteAll(classes...) + "\n"
}
