package model

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/machine/journal"
	"weir/provision/remote"
	weirzookeeper "weir/provision/zookeeper"
)

// script is one of weir's scripts on a machine. The model recognizes it by its step, takes the arguments from its
// text, and prints the script's output, so that weir's own parsers run.
type script struct {
	*World
	machine *machine
	text    string
	stdin   io.Reader
	out     *strings.Builder
}

// queries holds the scripts that change nothing, and changes those that make one change, by step.
var (
	queries = map[string]func(script){
		"observe":                                     script.observe,
		"inspect services":                            script.succeed,
		"preflight":                                   script.preflight,
		"login":                                       script.succeed,
		"reach":                                       script.reach,
		"read the broker's certificate":               script.readCertificate,
		"find the running broker":                     script.printEnd,
		"check key stores":                            script.checkKeyStores,
		"inspect the node's files":                    script.checkFiles,
		"delete the canary's stray directories":       script.succeed,
		"read the broker's unit":                      script.readUnit,
		"find the cause of the crash":                 script.succeed,
		"inspect the node":                            script.inspectNode,
		"inspect the broker's data directories":       script.lastUsed,
		"check for empty data directories":            script.emptyDirs,
		"read the high watermarks":                    script.highWatermarks,
		"list the partitions on the broker's disks":   script.listPartitions,
		"inspect the ZooKeeper data directory":        script.inspectMember,
		"read ZooKeeper's files":                      script.readMemberFiles,
		"list the replica directories":                script.listReplicaDirs,
		"read the metadata log":                       script.dumpMetadata,
		"download the metadata":                       script.downloadMetadata,
		"read the recovery checkpoint":                script.readCheckpoint,
		"probe a lost controller":                     script.probeController,
		"create the data directories":                 script.succeed,
		"inspect the mounts":                          script.inspectMounts,
		"measure the free space":                      script.measureSpace,
		"measure the replicas":                        script.measureReplicas,
		"reading the boot id":                         script.readBoot,
		"listing services":                            script.listStoppedUnits,
		journal.Step:                                  script.succeed,
		"record the time of the recovery":             script.succeed,
		"upload the run history":                      script.succeed,
		"read the run history":                        script.succeed,
		"check the connection":                        func(script) {},
		"read the record of rolling restarts":         script.readRollRecord,
		"write the record of rolling restarts":        script.writeRollRecord,
		"read the record of reassignments":            script.readMoveRecord,
		"write the record of reassignments":           script.writeMoveRecord,
		"create the hook marker":                      script.createHookMarker,
		"read the start check's wait":                 script.readWait,
		"read the high watermarks of earlier crashes": script.succeed,
		"read the clock":                              script.readClock,
		"list the saved records":                      script.succeed,
		"read the hook marker":                        script.readHookMarker,
		"remove the hook marker":                      script.removeHookMarker,
		// These print nothing for valid files, and without clients.
		"try": script.succeed, "validating the new files": script.succeed, "list client connections": script.succeed,
		"read the metadata snapshots": script.succeed, // the model deletes no topics, so none leaves settings behind
		"read the leader epochs":      script.succeed, // the logs of the model never diverge
		"postpone log cleanup":        script.succeed, // the model has no retention
		"stop postponing log cleanup": script.succeed,
		"read the topic ids":          script.succeed, "measuring log recovery": script.succeed, "build the Java class data sharing archive": script.succeed,
	}
	changes = map[string]func(script) error{
		"format the data directories":        script.format,
		"replace the bootstrap metadata":     script.replaceBootstrap,
		"set the bootstrap controllers":      script.setBootstrapControllers,
		"override the start check":           script.overrideStartCheck,
		"recreate the replicas' directories": script.recreateDirectories,
		"record the mounts":                  script.recordMounts,
		"delete the replicas":                script.deleteReplicas,
		"clear the former voter's vote":      script.clearOwnVote,

		"prepare meta.properties for ZooKeeper mode":         script.downgradeMetaProperties,
		"stop the controller":                                script.stopController,
		"restart the broker":                                 script.restartBroker,
		"remove the controller's metadata":                   script.clearController,
		"remove the broker's copy of the KRaft metadata log": script.forgetMetadata,

		"set ZooKeeper's data aside":     script.setMemberDataAside,
		"stopping " + weirzookeeper.Unit: script.stopOrKillUnit,

		"reboot":                         script.reboot,
		"restarting the original server": script.restoreServer,

		"back up the metadata":             script.backUpMetadata,
		"upload the metadata":              script.uploadMetadata,
		"replace the voter set":            script.replaceVoters,
		"remove the recovery checkpoint":   script.removeCheckpoint,
		"stopping " + kafka.Unit:           script.stopOrKillUnit,
		"stopping " + kafka.ControllerUnit: script.stopOrKillUnit,
		"start " + kafka.Unit:              script.startInactiveUnit,
		"start " + kafka.ControllerUnit:    script.startInactiveUnit,
	}
)

// Run runs a script.
func (c connection) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	c.world.receive(&c.world.Scripts)
	switch {
	case ctx.Err() != nil:
		return remote.Result{}, context.Cause(ctx)
	case s.Step == "lock":
		return remote.Result{}, c.lock(s)
	case s.Step == "apply":
		return remote.Result{}, c.apply(s)
	}
	var out strings.Builder
	query, change := queries[s.Step], changes[s.Step]
	if change != nil {
		c.takeTurn()
	}
	err := c.with(s.Step, func(m *machine) (err error) {
		run := script{c.world, m, s.Text, s.Stdin, &out}
		switch unit, inspects := strings.CutPrefix(s.Step, "inspecting "); {
		case query != nil:
			query(run)
		case change != nil:
			c.world.mutate(Mutation{Machine: m.name, Text: s.Step}, func() { err = change(run) })
		case inspects:
			run.inspectUnit(unit)
		default:
			c.world.violate(Unmodeled, "script %q", s.Step)
			return errors.New("unknown script")
		}
		return err
	})
	if s.Line != nil {
		for line := range strings.Lines(out.String()) {
			s.Line(strings.TrimSuffix(line, "\n"))
		}
	}
	return remote.Result{Stdout: []byte(out.String())}, err
}

// with calls do with the world locked, and reports its error as a failure of the script.
func (c connection) with(step string, do func(*machine) error) error {
	defer c.world.enter()()
	m, err := c.world.reach(c.host)
	if err != nil {
		return err
	}
	if err = do(m); c.world.takeLostResponse() {
		return &remote.ConnectError{Machine: c.host.Name, Address: c.host.Address + ":22", Err: &remote.LostError{Err: os.ErrDeadlineExceeded}}
	} else if err != nil {
		return &remote.CommandError{Machine: c.host.Name, Step: step, ExitCode: 1, Stderr: err.Error()}
	}
	return nil
}

// takeTurn orders the changes that weir makes concurrently, by giving each machine its own instant in every
// millisecond. The trace would otherwise depend on the Go scheduler.
func (c connection) takeTurn() {
	leave := c.world.enter()
	offset := time.Duration(0)
	if m := c.world.machineAt(c.host.Address); m != nil {
		offset = time.Duration(mix(c.world.seed, uint64(m.number))%1000)*time.Microsecond + time.Duration(m.number)
	}
	leave()
	time.Sleep(time.Until(time.Now().Truncate(time.Millisecond).Add(time.Millisecond + offset)))
}

// row prints a line of tab-separated fields.
func (s script) row(fields ...any) {
	for i, f := range fields {
		if i > 0 {
			s.out.WriteByte('\t')
		}
		if text, ok := f.(string); ok {
			s.out.WriteString(text)
		} else {
			fmt.Fprint(s.out, f)
		}
	}
	s.out.WriteByte('\n')
}

// argsAfter returns the shell words that follow the first occurrence of marker, up to the end of the command.
func (s script) argsAfter(marker string) []string {
	_, rest, _ := strings.Cut(s.text, marker)
	return words(rest)
}

// words splits the first command of text into words. It understands only the quoting of [remote.Quote].
func words(text string) (all []string) {
	var word strings.Builder
	inWord, quoted := false, false
	for i := 0; i <= len(text); i++ {
		c := byte('\n')
		if i < len(text) {
			c = text[i]
		}
		switch {
		case c == '\'':
			inWord, quoted = true, !quoted
		case !quoted && c == '\\' && i+1 < len(text):
			i++
			word.WriteByte(text[i])
		case quoted || c != ' ' && c != '\n' && c != ';':
			inWord = true
			word.WriteByte(c)
		default:
			if inWord {
				all, inWord = append(all, word.String()), false
				word.Reset()
			}
			if c != ' ' {
				return all
			}
		}
	}
	return all
}

func (script) succeed() {}

func (s script) printEnd() { s.row("end") }

func (s script) readClock() {
	now := time.Now()
	s.row("clock", fmt.Sprintf("%d.%09d", now.Unix(), now.Nanosecond()))
}

// preflight reports only the facts that the checks require.
func (s script) preflight() {
	s.readClock()
	s.row("java", "/usr/bin/java", "17.0.15")
	s.printEnd()
}

func (s script) reach() {
	s.row("tried")
	for _, address := range s.argsAfter("wait' bash ") {
		if m := s.machineAt(listenerAt("", address).host); m == nil || m.lost || !s.machine.routes(m) {
			continue
		}
		n, _ := s.listening(address)
		if _, member := s.memberAt(address); n == nil && !member {
			address = "refused " + address
		}
		s.row(address)
	}
}

func (s script) readCertificate() {
	config := s.argsAfter("\nconfig=")[0]
	settings := parseConfig(s.machine.read(config)).settings
	trustStore := settings["ssl.truststore.location"]
	for _, path := range []string{config, settings["ssl.keystore.location"], trustStore, strings.TrimSuffix(trustStore, ".pem") + ".key"} {
		if f := s.machine.files[path]; f != nil {
			s.row(path, base64.StdEncoding.EncodeToString([]byte(f.content)))
		}
	}
	s.printEnd()
}

func (s script) inspectUnit(name string) {
	u := s.machine.unit(name)
	active, sub := u.subState()
	fmt.Fprintf(s.out, "InvocationID=%032x\nActiveState=%s\nSubState=%s\nNRestarts=%d\nStatusText=%s\n\n%s\n", u.pid, active, sub, u.restarts, u.statusText(), u.lastError)
}
