package backup

import (
	"slices"
	"testing"

	"weir/infra/stack/config"
)

func TestAssignPorts(t *testing.T) {
	type backups = []config.Backup
	main, local := config.Backup{Name: "main"}, config.Backup{Name: "local"}
	for _, c := range []struct {
		name     string
		all      backups
		deployed map[string]int
		want     []int
	}{
		{"equal defaults", backups{main, local, {Name: "s3"}}, nil, []int{9576, 9676, 9776}},
		{"different machines", backups{main, {Name: "local", Machine: "b"}}, nil, []int{9576, 9576}},
		{"an explicit port", backups{main, {Name: "other", Port: 9576}}, nil, []int{9676, 9576}},
		{"added in front", backups{local, main}, map[string]int{"backup-main": 9576}, []int{9676, 9576}},
		{"the first is removed", backups{local}, map[string]int{"backup-main": 9576, "backup-local": 9676}, []int{9676}},
		{"an explicit port is removed", backups{main}, map[string]int{"backup-main": 9591}, []int{9576}},
	} {
		if assignPorts(c.all, c.deployed); !slices.EqualFunc(c.all, c.want, func(b config.Backup, port int) bool { return b.Port == port }) {
			t.Errorf("%s: got %+v, want ports %v", c.name, c.all, c.want)
		}
	}
}
