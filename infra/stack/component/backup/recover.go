package backup

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/job/backup"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// Recover recovers the backups and their secrets from the units.
func (Component) Recover(r *survey.Survey) {
	for _, m := range r.Found.Config.Machines {
		for _, manifest := range slices.Sorted(maps.Keys(r.Remains[m.Name].Manifests)) {
			if name, ok := strings.CutPrefix(manifest, jobs.ManifestPrefix+backup.Job("").Name); ok {
				recoverBackup(r, config.Backup{Name: name, Machine: m.Name})
			}
		}
	}
}

func recoverBackup(r *survey.Survey, b config.Backup) {
	texts, job := r.Remains[b.Machine].Texts, backup.Job(b.Name)
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+job.Unit()])
	if err != nil || len(unit.Command) == 0 || path.Base(unit.Command[0]) != "weir-"+backup.Component {
		return // it is recovered or reported as a job
	}
	if slices.ContainsFunc(r.Found.Config.Backups, func(other config.Backup) bool { return other.Name == b.Name }) {
		r.Note("backup %s is also installed on %s because a move was interrupted; stop it there and remove %s", b.Name, b.Machine, machine.ManifestPath(jobs.ManifestPrefix+job.Name))
		return
	}
	for _, flag := range unit.Command[1:] {
		err = errors.Join(err, readFlag(&b, flag))
	}
	if err != nil {
		r.Add(b.Machine, "backup %s: %v", b.Name, err)
	}
	r.Found.Config.Backups = append(r.Found.Config.Backups, survey.OmitDefaults(b, config.Backup{Interval: defaultInterval, Port: defaultPort(b.Name)}))
	recoverSecret(r, b.Name, texts[job.SecretFile()])
	for _, id := range keyIDs(b) {
		recoverSecret(r, id, texts[job.FileOf(id)])
	}
}

func recoverSecret(r *survey.Survey, name, secret string) {
	if secret != "" {
		if r.Found.Secrets == nil {
			r.Found.Secrets = map[string]string{}
		}
		r.Found.Secrets[backup.SecretPrefix+name] = secret
	}
}

func readFlag(b *config.Backup, flag string) (err error) {
	switch name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "="); name {
	case "to":
		b.To = value
	case "topic":
		b.Topics = append(b.Topics, value)
	case "exclude":
		b.Exclude = append(b.Exclude, value)
	case "encryption-key":
		b.EncryptionKeys = append(b.EncryptionKeys, value)
	case "instance-role":
		b.InstanceRole = true
	case "access-key-id":
		b.AccessKeyID = value
	case "interval":
		err = b.Interval.UnmarshalText([]byte(value))
	case "keep":
		err = b.Keep.UnmarshalText([]byte(value))
	case jobs.MetricsFlag:
		b.Port, err = strconv.Atoi(value[strings.LastIndex(value, ":")+1:])
	}
	return err
}
