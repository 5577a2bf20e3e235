package backup

import (
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/job/backup"
	"weir/provision/kafka"
	"weir/provision/machine/layout"
)

const defaultInterval = config.Duration(30 * time.Second)

var (
	// nameForm keeps the job's name within its limit.
	nameForm   = regexp.MustCompile(`^[a-z][a-z0-9-]{0,19}$`)
	bucketForm = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	// sharedDir matches the directories that the service must not own, and those that systemd hides or empties.
	sharedDir = regexp.MustCompile(`^/((bin|boot|dev|etc|lib|lib64|proc|run|sbin|sys|tmp|usr|var/tmp|var/lib/weir|opt/weir)(/.*)?|home(/[^/]+)?|media|mnt|opt|root|srv|var(/(backups|cache|lib|log))?)$`)
)

func pathOf(index int) string { return fmt.Sprintf("backups[%d]", index) }

// Validate implements [component.Component].
func (Component) Validate(c *validate.Checker) {
	if c.Config.Kafka == nil {
		c.Add("backups", "requires a kafka section; add kafka: {}")
		return
	}
	if v, known := kafka.LookUp(c.Config.Kafka.Version); known && !v.Negotiates {
		c.Add("backups", "requires Kafka 3.9 or later")
	}
	for i, b := range c.Config.Backups {
		if b.Machine == "" && len(c.Config.Machines) > 0 {
			c.Config.Backups[i].Machine = c.Config.Machines[0].Name
		}
	}
	assignPorts(c.Config.Backups, c.Source.JobPorts)
	for i := range c.Config.Backups {
		b, at := &c.Config.Backups[i], pathOf(i)
		if !nameForm.MatchString(b.Name) {
			c.Add(at+".name", "must be up to 20 lowercase letters, digits and hyphens, starting with a letter, got %q", b.Name)
		}
		c.MachineRef(at+".machine", b.Machine)
		c.Port(at+".port", &b.Port, defaultPort(b.Name))
		checkTopics(c, at, *b)
		checkKeys(c, at+".encryptionKeys", b.EncryptionKeys)
		checkPeriods(c, at, b)
		if inDirectory(*b) {
			checkDirectory(c, at, b)
		} else {
			checkURL(c, at, *b)
		}
		checkUnique(c, at, *b, c.Config.Backups[:i])
	}
}

func checkTopics(c *validate.Checker, at string, b config.Backup) {
	if len(b.Topics) == 0 {
		c.Add(at+".topics", `is required; use [".*"] for all topics`)
	}
	checkPatterns(c, at+".topics", b.Topics, `"orders.*", or ".*" for all topics`)
	checkPatterns(c, at+".exclude", b.Exclude, `".*-repartition"`)
}

func checkPatterns(c *validate.Checker, at string, patterns []string, examples string) {
	for i, pattern := range patterns {
		if _, err := regexp.Compile(pattern); err != nil || strings.Trim(pattern, "^$") == "" || strings.ContainsAny(pattern, " \n\x00") {
			c.Add(fmt.Sprintf("%s[%d]", at, i), "must be a regular expression, such as %s, got %q", examples, pattern)
		}
	}
}

// checkKeys does not quote an invalid id, which may be the key itself.
func checkKeys(c *validate.Checker, at string, ids []string) {
	for i, id := range ids {
		switch at := fmt.Sprintf("%s[%d]", at, i); {
		case id == backup.NoKey && i == 0:
			c.Add(at, "must be a key id; to stop encrypting, omit encryptionKeys and choose another destination")
		case id != backup.NoKey && !backup.IsKeyID(id):
			c.Add(at, "must be the id that `ops backup keygen FILE` prints: key- followed by 20 hexadecimal digits")
		case slices.Contains(ids[:i], id):
			c.Add(at, "duplicate key %s", id)
		}
	}
}

func checkPeriods(c *validate.Checker, at string, b *config.Backup) {
	if b.Interval == 0 {
		b.Interval = defaultInterval
	}
	if d := time.Duration(b.Interval); d < time.Second || d > time.Hour {
		c.Add(at+".interval", "must be between 1s and 1h, got %v", d)
	}
	if b.Keep != 0 && b.Keep < 2*b.Interval {
		c.Add(at+".keep", "must be at least twice the interval, got %v", time.Duration(b.Keep))
	}
}

func checkDirectory(c *validate.Checker, at string, b *config.Backup) {
	b.To = path.Clean(b.To)
	layout.CheckPath(at+".to", b.To, &c.Problems)
	if sharedDir.MatchString(b.To) || slices.ContainsFunc(c.Config.KafkaSpec().LogDirs(b.Machine), func(dir string) bool { return overlap(dir, b.To) }) {
		c.Add(at+".to", "must be a directory that only this backup uses, such as /mnt/backups/%s, got %s", b.Name, b.To)
	}
	if b.AccessKeyID != "" {
		c.Add(at+".accessKeyId", "applies only to an s3:// destination")
	}
	if b.InstanceRole {
		c.Add(at+".instanceRole", "applies only to an s3:// destination")
	}
}

func overlap(a, b string) bool {
	return strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/")
}

// checkURL does not quote the value, which may contain a password.
func checkURL(c *validate.Checker, at string, b config.Backup) {
	u, err := url.Parse(b.To)
	if err != nil || u.Scheme != "s3" || u.User != nil || !bucketForm.MatchString(u.Host) {
		c.Add(at+".to", "must be s3://BUCKET/PREFIX or an absolute directory")
		return
	}
	query, err := url.ParseQuery(u.RawQuery)
	if e, err := url.Parse(query.Get("endpoint")); query.Has("endpoint") && (err != nil || e.Scheme != "https" && e.Scheme != "http" || e.Host == "" || e.User != nil || len(e.Path) > 1) {
		c.Add(at+".to", "the endpoint must have the form https://HOST or http://HOST:PORT")
	}
	query.Del("endpoint")
	if query.Del("region"); err != nil || len(query) > 0 {
		c.Add(at+".to", "supports only the parameters endpoint and region")
	}
	if b.InstanceRole && b.AccessKeyID != "" {
		c.Add(at+".instanceRole", "cannot be combined with accessKeyId")
	} else if !b.InstanceRole && b.AccessKeyID == "" {
		c.Add(at+".accessKeyId", "is required for S3 without instanceRole; store its secret with `ops secret set %s%s`", backup.SecretPrefix, b.Name)
	}
}

func checkUnique(c *validate.Checker, at string, b config.Backup, earlier []config.Backup) {
	if name := backup.Job(b.Name).Name; slices.ContainsFunc(c.Config.Jobs, func(j config.Job) bool { return j.Name == name }) {
		c.Add(at+".name", "conflicts with job %s; choose a different name", name)
	}
	for _, other := range earlier {
		switch together := other.Machine == b.Machine; {
		case other.Name == b.Name:
			c.Add(at+".name", "duplicate backup name %q", b.Name)
		case overlap(location(other), location(b)):
			c.Add(at+".to", "overlaps with the destination of backup %s", other.Name)
		case together && other.Port == b.Port:
			c.Add(at+".port", "backup %s already uses port %d; set another one", other.Name, b.Port)
		}
	}
}

// location returns the destination as a path that starts with its machine or endpoint.
func location(b config.Backup) string {
	if u, err := url.Parse(b.To); err == nil && !inDirectory(b) {
		return path.Join("s3:"+u.Query().Get("endpoint"), u.Host, u.Path)
	}
	return b.Machine + b.To
}

// globForm matches a pattern such as orders*, in which the star repeats only the last character.
var globForm = regexp.MustCompile(`[\w-]\*$`)

func warnAboutGlobs(w *component.Warnings, at string, patterns []string) {
	for _, pattern := range patterns {
		if globForm.MatchString(pattern) {
			w.Durability.Add(at, "%q is a regular expression; to match a prefix, write %q", pattern, strings.TrimSuffix(pattern, "*")+".*")
		}
	}
}

// Warn implements [component.Component].
func (Component) Warn(c config.Config, w *component.Warnings) {
	for i, b := range c.Backups {
		warnAboutGlobs(w, pathOf(i)+".topics", b.Topics)
		warnAboutGlobs(w, pathOf(i)+".exclude", b.Exclude)
		if keep := time.Duration(b.Keep); keep != 0 && keep < time.Hour {
			w.Durability.Add(pathOf(i)+".keep", "a deleted topic can be restored for only %v; for a month, write 30d", keep)
		}
	}
}
