// Package draft generates the stack files of new stacks.
package draft

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/infra/stack/survey"
	"weir/ops/internal/subnet"
	"weir/provision/kafka"
)

// Draft describes a new stack.
type Draft struct {
	// Containers is the number of local containers to create. If it is 0, Machines lists existing machines
	// instead.
	Containers int
	// Subnet is the container subnet. It defaults to localSubnet.
	Subnet   netip.Prefix
	Machines []config.Machine
	SSH      config.SSH
	// Article reproduces the cluster from the original article exactly.
	Article bool
	// KRaft selects a current Kafka version in KRaft mode, without ZooKeeper.
	KRaft bool
	// With names the optional components to add. If the demo jobs are included, each may add a job too.
	With []string
	// Demo adds a topic, a producer and a calculator. The article's cluster always includes them, and container stacks do
	// unless NoDemo is set.
	Demo, NoDemo bool
	// hideInventory sets the key of that name.
	hideInventory bool
	// basePort is the value of containers.basePort.
	basePort int
	// diskReserve is the value of kafka.diskReserve in a new cluster, or "" to omit it.
	diskReserve string

	// Adopted is an existing cluster to adopt, and Recovered is a weir cluster whose stack file was lost. Both
	// are nil for a new cluster.
	Adopted   *Adopted
	Recovered *config.Config
}

// sections returns the stack file sections of an adopted or recovered cluster, or "".
func (d Draft) sections() (string, error) {
	switch {
	case d.Adopted != nil:
		return d.Adopted.Sections()
	case d.Recovered != nil:
		text, err := stackfile.Sections(*d.Recovered)
		return string(text), err
	}
	return "", nil
}

// name returns the cluster's name if it differs from the stack's name, and "" otherwise.
func (d Draft) name(of string) string {
	if d.Recovered == nil || d.Recovered.Name == of {
		return ""
	}
	return d.Recovered.Name
}

// subnet returns the container subnet.
func (d Draft) subnet() netip.Prefix { return cmp.Or(d.Subnet, localSubnet) }

// YAML returns the contents of the stack file.
func (d Draft) YAML(name string) ([]byte, error) {
	machines := d.Machines
	for i := range d.Containers {
		machines = append(machines, config.Machine{
			Name: fmt.Sprintf("weir-%d", i+1), Address: subnet.Address(d.subnet(), i), Container: true,
		})
	}
	sections, err := d.sections()
	if err != nil {
		return nil, err
	}
	names := make([]string, len(machines))
	for i, m := range machines {
		if names[i], err = scalar(m.Name); err != nil {
			return nil, err
		}
	}
	existing := d.Adopted != nil || d.Recovered != nil
	var b bytes.Buffer
	err = draftTemplate.Execute(&b, map[string]any{
		"Stack": name, "Name": d.name(name), "Machines": machines, "SSH": d.SSH, "Own": d.Containers == 0,
		"There": existing, "Sections": sections,
		"DiskReserve": d.diskReserve, "Article": d.Article, "KRaft": d.KRaft, "Presets": d.presets(names, existing), "Controllers": controllers(names), "Demo": !existing && (d.Demo || d.Article || d.Containers > 0 && !d.NoDemo),
		"Containers": d.containers(), "Published": d.basePort != 0, "HideInventory": d.hideInventory,
		"Page": d.Containers > 0, "First": machines[0].Name,
		"Second": machines[min(1, len(machines)-1)].Name, "Third": machines[min(2, len(machines)-1)].Name,
	})
	return b.Bytes(), err
}

// draftedControllers is the smallest quorum size that tolerates the loss of one controller.
const draftedControllers = 3

// controllers returns the YAML entries that make the first machines dedicated controllers. It returns "" if
// there are few enough brokers for combined mode.
func controllers(names []string) string {
	if len(names) <= kafka.MaxControllers {
		return ""
	}
	var all []string
	for i, name := range names[:draftedControllers] {
		all = append(all, fmt.Sprintf("%s: %d", name, kafka.ControllerID(int32(i+1))))
	}
	return strings.Join(all, ", ")
}

// containers returns the entries of that section, without defaults.
func (d Draft) containers() string {
	var all []string
	if d.subnet() != localSubnet {
		all = append(all, "subnet: "+d.subnet().String())
	}
	if d.basePort != 0 {
		all = append(all, fmt.Sprint("basePort: ", d.basePort))
	}
	return strings.Join(all, ", ")
}

// ReachYAML returns a stack file that contains only the machines and their SSH settings.
func (d Draft) ReachYAML() ([]byte, error) {
	var b bytes.Buffer
	err := draftTemplate.ExecuteTemplate(&b, "reach", map[string]any{"Machines": d.Machines, "SSH": d.SSH, "Own": true, "Containers": "", "Name": ""})
	return b.Bytes(), err
}

// draftTemplate is the stack file template. It keeps Kafka's default KRaft session timeout of 9 s and heartbeat
// interval of 2 s. With 5 s and 0.5 s, a restarted broker rejoins up to 4 s sooner, but a busy host can miss
// heartbeats, which fences healthy brokers and stalls writes.
var draftTemplate = template.Must(template.New("stack").Funcs(template.FuncMap{"yaml": scalar}).Parse(
	`{{define "reach" -}}
config:
  weir:cluster:
{{- with .Name}}
    name: {{yaml .}}
{{- end}}
    machines:
{{- range .Machines}}
      - {name: {{yaml .Name}}, address: {{yaml .Address}}
	{{- if .Container}}, container: true{{end}}
	{{- if .SSHAddress}}, sshAddress: {{yaml .SSHAddress}}{{end}}
	{{- if .User}}, user: {{yaml .User}}{{end}}
	{{- if .Port}}, port: {{.Port}}{{end}}
	{{- if .Architecture}}, architecture: {{yaml .Architecture}}{{end}}
	{{- if .Rack}}, rack: {{yaml .Rack}}{{end}}
	{{- if .HostKey}}, hostKey: {{yaml .HostKey}}{{end -}} }
{{- end}}
{{- with .Containers}}
    containers: {{"{"}}{{.}}{{"}"}}
{{- end}}
{{- if .Own}}
    ssh:
      user: {{yaml .SSH.User}}
	{{- if .SSH.PrivateKeyFile}}
      privateKeyFile: {{yaml .SSH.PrivateKeyFile}}{{end}}
	{{- if .SSH.Agent}}
      agent: true{{end}}
	{{- if .SSH.KnownHosts}}
      knownHosts: {{yaml .SSH.KnownHosts}}{{end}}
	{{- with .SSH.Jump}}
      jump: {address: {{yaml .Address}}{{if .User}}, user: {{yaml .User}}{{end}}{{if .Port}}, port: {{.Port}}{{end}}{{if .HostKey}}, hostKey: {{yaml .HostKey}}{{end -}} }
	{{- end}}
{{- end}}
{{end -}}
{{define "reserve" -}}
{{with .}}
      # Space on each data disk that lets ops disk free recover the cluster if all disks fill up.
      diskReserve: {{.}}
{{- end}}
{{- end -}}
{{define "anonymous"}}
      # Anyone who can reach a broker can read and write (see docs/security.md).
      allowAnonymous: true
{{- end -}}
{{define "published" -}}
{{if .}}
      # This host has no route to the containers, so clients connect to ports on 127.0.0.1.
      externalListeners: [{name: LOCAL, port: 9192, protocol: PLAINTEXT}]
{{- end}}
{{- end -}}
{{define "small" -}}
log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3
{{- end -}}
{{define "tuning" -}}
{{if not .}}
      # Tuned for low memory use and fast startup. Remove jvmOptions before benchmarking.
      heap: 512m
      config: {{"{"}}{{template "small"}}{{"}"}}
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
{{- end}}
{{- end -}}
# Configuration of stack {{.Stack}}. After editing it, run ` + "`ops preview --stack {{.Stack}}`" + `
{{template "reach" .}}
{{- if .HideInventory}}    hideInventory: true
{{end}}
{{- if .There}}{{.Sections}}{{else if .Article}}    # An exact reproduction of the article's cluster, with the same software, user, paths and
    # properties files. See docs/demo.md for the drawbacks.
    zookeeper:
      user: fams
      configDir: /home/fams/kafka_2.10-0.8.2.1/config
      dataDir: /home/fams/zk_data
      plain: true
      {{- if not .Own}}
      heap: 256m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      {{- end}}
    kafka:
      version: 0.8.2.1
      user: fams
      configDir: /home/fams/kafka_2.10-0.8.2.1/config
      dataDir: /home/fams/kafka-logs
      plain: true
      {{- if not .Own}}
      heap: 512m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      {{- end}}
{{else if .KRaft}}
    {{- if .Controllers}}    # This cluster uses dedicated KRaft controllers because it has more than five brokers.
    # Ideally, give them separate machines: list those under controllers and the rest under brokers.
    {{- else}}    # KRaft in combined mode: the brokers also act as controllers.
    {{- end}}
    kafka:
      mode: kraft
      version: 4.4.0
      {{- with .Controllers}}
      controllers: {{"{"}}{{.}}{{"}"}}
      {{- end}}
      tls: {}
      {{- if .Own}}
      # Clients must authenticate. Declare their ACLs under users (see docs/users.md).
      security: {}
      {{- end}}
      {{- template "published" .Published}}
      {{- template "reserve" .DiskReserve}}
      {{- template "tuning" .Own}}
{{else if .Own}}    zookeeper: {}
    kafka:{{template "anonymous"}}{{template "reserve" .DiskReserve}}{{template "tuning" .Own}}
{{else}}    # Tuned for low memory use and fast startup. Remove jvmOptions before benchmarking.
    zookeeper: {heap: 256m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    kafka:
      {{- template "published" .Published}}
      {{- template "reserve" .DiskReserve}}
      heap: 512m
      config: {{"{"}}{{template "small"}}{{"}"}}
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"
{{end}}
{{- .Presets.Sections}}
{{- if .Demo}}    topics:
      - {name: user-behavior-topic, partitions: 3{{if ge (len .Machines) 3}}, replicationFactor: 3{{end}}}
    jobs:
      - {name: producer, kind: producer, machine: {{yaml .First}}, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: {{yaml .Second}}, topic: user-behavior-topic{{if .Page}}, http: {}{{end}}}
{{- range .Presets.DemoJobs}}
      - {name: {{.}}, kind: {{.}}, machine: {{yaml $.Third}}, topic: user-behavior-topic}
{{- end}}
{{end}}`))

// scalar encodes a string as a single-line YAML value.
func scalar(text string) (string, error) {
	var node yaml.Node
	if err := node.Encode(text); err != nil {
		return "", err
	}
	if strings.ContainsAny(text, ",[]{}\n") {
		node.Style = yaml.DoubleQuotedStyle // these characters would end an unquoted scalar in flow style
	}
	out, err := yaml.Marshal(&node)
	return strings.TrimSpace(string(out)), err
}

// SetRecovered replaces the draft's machines with those of a recovered cluster, keeping the SSH settings that were
// used to reach them.
func (d *Draft) SetRecovered(found survey.Recovered) {
	reached := d.Machines
	d.Machines, d.Recovered = nil, &found.Config
	for _, m := range found.Config.Machines {
		i := slices.IndexFunc(reached, func(r config.Machine) bool { return r.Address == found.Reached[m.Name] })
		if i >= 0 {
			m.User, m.Port, m.HostKey = reached[i].User, reached[i].Port, reached[i].HostKey
			if address := cmp.Or(reached[i].SSHAddress, reached[i].Address); address != m.Address {
				m.SSHAddress = address
			}
		}
		d.Machines = append(d.Machines, m)
	}
}
