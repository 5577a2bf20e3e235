package kafka

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/address"
	"weir/provision/kafka/internal/storecheck"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/systemd"
)

// CertificatesUnit is the systemd unit that picks up renewed certificates in a cluster with user-provided
// keystores.
const CertificatesUnit = "weir-kafka-certificates.service"

// storeCopies is the directory that holds copies of user-provided keystores, under their original paths. The
// originals are often readable only by root, as with certbot. The directory is in memory, so that keys are not
// written to another disk.
const storeCopies = "/run/weir-kafka"

// storeSetting matches the settings that give the location of a keystore or truststore.
var storeSetting = regexp.MustCompile(`(^|\.)ssl\.(key|trust)store\.location$`)

// NamesStore reports whether the setting's value is the path of a keystore or truststore.
func NamesStore(setting string) bool { return storeSetting.MatchString(setting) }

// isPEM matches the names of PEM files. Kafka assumes a different keystore format by default.
var isPEM = regexp.MustCompile(`\.(pem|crt|cer|key)$`)

// peer describes a broker or controller that the renewal script notifies of new certificates.
type peer struct {
	name, unit, bootstrapFlag, address, login string
	id                                        int32
	lines                                     map[string]string
	listeners                                 []Listener
}

// reloadSettings returns the dynamic settings that make the server reload its keystores and truststores.
func (p peer) reloadSettings() (settings []string) {
	for _, l := range p.listeners {
		if !l.Encrypted() {
			continue
		}
		client := ClientSettings(p.lines, l)
		for _, store := range []string{"ssl.keystore.location", "ssl.truststore.location"} {
			if file := client[store]; strings.HasPrefix(file, storeCopies) {
				settings = append(settings, "listener.name."+strings.ToLower(l.Name)+"."+store+"="+file)
			}
		}
	}
	return settings
}

// renewalScript copies key stores that are new and valid, and has the running servers read them: Kafka does that when it is told the
// file's name again. The setting is deleted at once, or it would hide what server.properties says.
const renewalScript = `#!/bin/sh
# Written by weir; changes by hand are undone.
# Validates the key stores and trust stores of the Kafka nodes, copies them to where the nodes' user can read them, and has
# running nodes reload them. A file that is rejected never replaces its copy. With "copy", the reload is left to the next run.
set -u
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin KAFKA_HEAP_OPTS=-Xmx128m
umask 022
mode=${1:-} status=0 unchecked=
mkdir -p %[2]s
exec 9<%[2]s
flock 9
%[4]svalidate() { # SOURCE FILE...: puts the accepted stores below $work/accepted. Java runs only if one of the files has changed
  if [ "$(sha256sum -- "$@" 2>&1)" = "$(cat %[2]s/validated 2>/dev/null)" ]; then return; fi
  (umask 077; sha256sum -- "$@" >"$work/sums" 2>&1)
  store_check refresh "$1" >"$work/findings"
  case $? in
  0) if [ ! -s "$work/findings" ]; then [ -d "$work/accepted" ] || mv "$work/sums" %[2]s/validated; return; fi ;;
  %[5]d) unchecked=yes; echo 'Java has no module jdk.compiler: the stores are copied without validation' >&2; return ;;
  esac
  sed 's/^new./rejected: /' "$work/findings" >&2
  [ "$mode" = copy ] || status=1
}
take() { # COPY FILE...
  copy=$1
  shift
  if [ -e "$work/accepted$copy" ]; then set -- "$work/accepted$copy"; elif [ -e "$copy" ] && [ -z "$unchecked" ]; then return; fi
  mkdir -p "${copy%%/*}"
  if ! (umask 077; cat -- "$@" >"$copy.new") || [ ! -s "$copy.new" ]; then
    rm -f "$copy.new"
    status=1
  elif cmp -s "$copy.new" "$copy"; then
    rm -f "$copy.new"
  else
    chown %[1]s: "$copy.new"
    chmod 0400 "$copy.new"
    if [ -e "$copy" ]; then touch %[2]s/new-broker %[2]s/new-controller; fi
    mv -f "$copy.new" "$copy"
  fi
}
tell() { # NAME UNIT ID LOGIN OPTION ADDRESS SETTING...
  new=%[2]s/new-$1 unit=$2 id=$3 login=$4 option=$5 address=$6
  shift 6
  if [ "$mode" = copy ] || [ ! -e "$new" ] || ! systemctl is-active --quiet "$unit"; then return; fi
  printf '%%s\n' "$@" >"$new"
  names=$(cut -d= -f1 "$new" | paste -sd,)
  set -- %[3]s/bin/kafka-configs.sh "$option" "$address" --command-config "$login" --entity-type brokers --entity-name "$id" --alter
  if "$@" --add-config-file "$new" && "$@" --delete-config "$names"; then rm -f "$new"; else status=1; fi
}
`

// certificatesUnit runs the script as root, because no other user can read all of the files. Its start timeout covers
// compiling and running the checker, which get two minutes each.
const certificatesUnit = `[Unit]
Description=Certificates of the Kafka servers, which are renewed elsewhere
StartLimitIntervalSec=0

[Service]
RuntimeDirectory=weir-kafka
RuntimeDirectoryMode=0755
RuntimeDirectoryPreserve=restart
ExecStartPre=%[1]s copy
TimeoutStartSec=300
ExecStart=/bin/sh -c 'while sleep 300; do %[1]s; done'
Restart=always
RestartSec=30
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
`

// brokerPeer describes a broker for the renewal script.
func (s Spec) brokerPeer(b Broker) peer {
	all := s.Endpoints().On(s.BrokerNode(b)).Listeners()
	return peer{
		name: "broker", unit: Unit, id: b.ID, bootstrapFlag: "--bootstrap-server", address: s.ClientAddress(b), login: s.loginFile(), lines: s.lines(b), listeners: all,
	}
}

func (s Spec) controllerPeer(c Controller) peer {
	return peer{
		name: "controller", unit: ControllerUnit, id: c.ID, bootstrapFlag: "--bootstrap-controller", address: address.WithPort(c.Address, s.ControllerPort), login: s.controllerLogin(),
		lines: linesOf(s.ControllerProperties(c)), listeners: []Listener{s.ControllerListener()},
	}
}

// afterCertificates orders a server's unit after the unit that copies its keystores.
func (s Spec) afterCertificates(unit *systemd.Service) {
	if slices.ContainsFunc(slices.Collect(maps.Values(s.withControllerConfig().config())), isCopy) {
		unit.After, unit.Wants = append(slices.Clone(unit.After), CertificatesUnit), append(slices.Clone(unit.Wants), CertificatesUnit)
	}
}

func isCopy(value string) bool { return strings.HasPrefix(value, storeCopies+"/") }

// addRenewalServices adds the certificate renewal service to every machine whose servers use user-provided
// keystores.
func (s Spec) addRenewalServices(states map[string]machine.State) {
	servers := map[string][]peer{}
	for _, b := range s.Brokers {
		servers[b.Machine] = append(servers[b.Machine], s.brokerPeer(b))
	}
	for _, c := range s.Controllers {
		servers[c.Machine] = append(servers[c.Machine], s.controllerPeer(c))
	}
	for name, state := range states {
		s.addRenewalService(&state, servers[name])
		state.Precheck = s.storePrecheck(servers[name])
		states[name] = state
	}
}

// addRenewalService adds the certificate renewal script and unit to one machine, if it needs them.
func (s Spec) addRenewalService(state *machine.State, servers []peer) {
	copies := map[string]bool{}
	var notifications string
	for _, p := range servers {
		for _, value := range p.lines {
			if isCopy(value) {
				copies[value] = true
			}
		}
		if settings := p.reloadSettings(); len(settings) > 0 {
			notifications += "tell " + remote.QuoteAll(append([]string{p.name, p.unit, fmt.Sprint(p.id), p.login, p.bootstrapFlag, p.address}, settings...)...) + "\n"
		}
	}
	if len(copies) == 0 {
		return
	}
	checker := machine.File{Path: s.Layout.ConfigDir + "/" + storecheck.SourceFile, Owner: "root", Group: "root", Mode: 0o644, Content: storecheck.Source(), NoDiff: true}
	// A new password or store type changes the content of the copies, so they are refreshed before a node restarts with it.
	inputs := append([]string{checker.Path}, s.storeSettings(*state)...)
	watches := slices.Clone(inputs)
	var takes string
	for _, file := range slices.Sorted(maps.Keys(copies)) {
		sources := strings.Split(strings.TrimPrefix(file, storeCopies), ",")
		takes += "take " + remote.QuoteAll(append([]string{file}, sources...)...) + "\n"
		inputs = append(append(inputs, file), sources...)
		state.Requires.Files = append(state.Requires.Files, sources...)
	}
	script := fmt.Sprintf(renewalScript, s.Layout.User, storeCopies, s.Release.Link(), StoreChecker(s.Release.Link()).Function(), storecheck.NoCompiler) +
		"validate " + remote.QuoteAll(inputs...) + "\n" + takes + notifications + "exit $status\n"
	program := machine.File{Path: s.Layout.ConfigDir + "/certificates.sh", Owner: "root", Group: "root", Mode: 0o755, Content: script}
	unit := machine.File{Path: machine.UnitDir + "/" + CertificatesUnit, Owner: "root", Group: "root", Mode: 0o644, Content: fmt.Sprintf(certificatesUnit, program.Path)}
	state.Files = append(state.Files, checker, program, unit)
	state.Services = slices.Insert(state.Services, 0, machine.Service{Unit: CertificatesUnit, Watches: append(watches, program.Path, unit.Path), Auxiliary: true})
}

// storeSettings returns the paths of the machine's files that determine how its nodes load their stores.
func (s Spec) storeSettings(state machine.State) (paths []string) {
	all := append(StoreChecker("").Units, s.ConfigFile(), s.ControllerFile(), s.secretsFile())
	for _, f := range state.Files {
		if slices.Contains(all, f.Path) {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// StoreChecker returns the checker for the key stores of a machine's nodes. home is the directory of their Kafka release.
func StoreChecker(home string) storecheck.Checker {
	return storecheck.Checker{Home: home, CopyDir: storeCopies, Units: []string{machine.UnitDir + "/" + Unit, machine.UnitDir + "/" + ControllerUnit}}
}

// storePrecheck returns the validation of a machine's stores, or nil if none of the nodes uses TLS.
func (s Spec) storePrecheck(nodes []peer) *machine.Precheck {
	usesTLS := func(p peer) bool {
		return s.TLS != nil && p.lines[keystoreKey] != "" || slices.ContainsFunc(p.listeners, Listener.Encrypted)
	}
	if !slices.ContainsFunc(nodes, usesTLS) {
		return nil
	}
	check := machine.Precheck{Script: StoreChecker("").Precheck()}
	if s.TLS != nil {
		check.Guards = []string{s.keyFile(), s.trustFile()}
	}
	if s.oauth() != nil && nodes[0].unit == Unit {
		check.Script = s.tokenValidator().Precheck() + check.Script
	}
	return &check
}
