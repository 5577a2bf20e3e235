package root

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/ui"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/workstation/consent"
)

// RenderForPulumi rewrites the commands in a message of the provider, for a user of the Pulumi CLI.
func RenderForPulumi(text string, t hint.Target) string {
	a := &app.App{Console: &ui.Console{}, Stack: t.Stack, ClusterName: t.Resource}
	if t.Resource != "" {
		text = strings.NewReplacer(stackFileTerm, programTerm, "`ops migrate rollback`", "kafka.mode: zookeeper and `ops up`").Replace(text)
		// A replacement adopts the brokers without their state, and keeps the state of the program's other resources.
		text = forgetAndUpdate.ReplaceAllLiteralString(text, pulumiCommand("up", t)+" --replace "+remote.Quote("**:Kafka::"+t.Resource+"/kafka"))
	}
	return hint.Render(slowFlag.ReplaceAllString(adminapi.Humanize(text), ""), func(c hint.Command) string {
		// Only ops repair ignores edits, but it cannot update a custom program that has no Cluster resource.
		if line := pulumiCommand(c, t); line != "" && (c.Words()[0] != "repair" || t.Resource == "" && a.HasOwnProgram()) {
			return line
		}
		return programPath() + " " + withTarget(a, c)
	})
}

// forgetAndUpdate matches the advice to rebuild the state.
var forgetAndUpdate = regexp.MustCompile("`ops down --forget`.*`ops up`")

// slowFlag matches the flag that a timeout suggests before its variable. The Pulumi CLI has no such flag.
var slowFlag = regexp.MustCompile(`pass --slow \S+ or `)

// pulumiEquivalents holds the arguments of the Pulumi CLI for an ops command without its stack and consents. They include
// --refresh, because a project need not enable it, and most steps follow from the state of the cluster.
var pulumiEquivalents = map[string]struct {
	verb, flags string
	phase       certificate.Phase
}{
	"up":                        {verb: "up"},
	"repair":                    {verb: "up"},
	"repair --certificates":     {verb: "up"},
	"repair --revert-topics":    {verb: "up"},
	"repair --dry-run":          {verb: "preview"},
	"preview":                   {verb: "preview"},
	"drift":                     {verb: "preview", flags: " --diff"},
	"down":                      {verb: "destroy"},
	"certificate --rotate-ca":   {verb: "up", phase: certificate.Trusted},
	"certificate --reissue":     {verb: "up", phase: certificate.Reissued},
	"certificate --drop-old-ca": {verb: "up", phase: certificate.Dropped},
}

// pulumiCommand returns the command line of the Pulumi CLI that has the effect of c, or "" if c has no equivalent.
func pulumiCommand(c hint.Command, t hint.Target) string {
	words, stack := cutFlag(c.Words(), "--stack")
	if c.IsDirectRepair() || stack != "" && stack != t.Stack {
		return ""
	}
	var variables string
	if words[0] == "up" {
		words, variables = cutConsents(words, map[string]string{"cluster": cmp.Or(t.Cluster, "CLUSTER"), "topic": c.Topics()})
	}
	e, found := pulumiEquivalents[strings.Join(words, " ")]
	if !found {
		return ""
	}
	if e.phase != "" {
		variables = certificate.PhaseVariable + "=" + string(e.phase) + " "
	}
	return variables + "pulumi " + e.verb + " --stack " + t.Stack + " --refresh" + e.flags
}

// cutConsents converts the flags that give consent to assignments of variables. objects has the names for a flag that takes none.
func cutConsents(words []string, objects map[string]string) (rest []string, variables string) {
	for _, k := range consent.Kinds() {
		i, names := slices.Index(words, "--"+k.Flag), objects[k.Object]
		switch {
		case i < 0:
			continue
		case k.TakesNames:
			words, names = cutFlag(words, words[i])
		default:
			words = slices.Delete(words, i, i+1)
		}
		if names != "" { // the Pulumi CLI needs no consent for deleteData
			variables += k.Variable + "=" + remote.Quote(names) + " "
		}
	}
	return words, variables
}

// cutFlag removes a command's flag and its value, if it has them.
func cutFlag(words []string, flag string) (rest []string, value string) {
	if i := slices.Index(words, flag); i > 0 && i+1 < len(words) {
		return slices.Concat(words[:i], words[i+2:]), words[i+1]
	}
	return words, ""
}
