package backup

import (
	"maps"
	"slices"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/job"
	"weir/provision/job/backup"
	"weir/provision/machine"
)

func TestRecover_KeepsEncryptionKeys(t *testing.T) {
	const id = "key-0123456789abcdef0123"
	spec := backup.Job("main")
	spec.Cluster, spec.Machine, spec.Binary, spec.Release.Root = "c", "a", "bin/weir-backup", "/opt/weir/jobs/backup-main"
	spec.Args, spec.Secrets = []string{"--encryption-key=" + id, "--encryption-key=none"}, map[string]string{id: "text"}
	state, err := job.State(spec)
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for _, f := range state.Files {
		texts[f.Path] = f.Content
	}
	r := &survey.Survey{Remains: map[string]survey.Remains{"a": {Written: machine.Written{Texts: texts}}}}
	recoverBackup(r, config.Backup{Name: "main", Machine: "a"})
	if ids := r.Found.Config.Backups[0].EncryptionKeys; !slices.Equal(ids, []string{id, "none"}) || !maps.Equal(r.Found.Secrets, map[string]string{"backup." + id: "text"}) {
		t.Errorf("got %v with the secrets %v", ids, r.Found.Secrets)
	}
}
