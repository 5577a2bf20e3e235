package machine

// Applied returns the observation of a machine that matches s and whose services are running.
func (s State) Applied() Observed {
	o := Observed{
		Facts: Facts{Systemd: true}, Manifests: map[string]Manifest{s.Component: s.Manifest()},
		Packages: map[string]string{}, Users: map[string]bool{}, Directories: map[string]Entry{}, Files: map[string]ObservedFile{},
		Releases: map[string]ObservedRelease{}, Links: map[string]string{}, Services: map[string]ObservedService{}, Sysctls: map[string]string{},
	}
	for _, p := range s.Packages {
		o.Packages[p.Name] = "provided"
	}
	for _, u := range s.Users {
		o.Users[u.Name] = true
	}
	for _, d := range s.Directories {
		o.Directories[d.Path] = Entry{Kind: "directory", Owner: d.Owner, Group: d.Group, Mode: d.Mode}
	}
	for _, f := range s.AllFiles() {
		o.Files[f.Path] = ObservedFile{
			Entry:  Entry{Kind: "regular file", Owner: f.Owner, Group: f.Group, Mode: f.Mode},
			SHA256: Digest(f.Content), Content: f.Content, Known: true,
		}
	}
	for _, r := range s.Releases {
		o.Releases[r.Dir()], o.Links[r.Link()] = ObservedRelease{Digest: r.Digest}, r.Dir()
	}
	for _, v := range s.Services {
		o.Services[v.Unit] = ObservedService{Load: "loaded", Active: "active", Sub: "running", Enabled: true}
	}
	return o
}
