package spark

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// Validate validates the settings that only apply to Spark jobs.
func (runner) Validate(c *validate.Checker, path string, j *config.Job) {
	if j.Kind != config.OnSpark {
		for _, f := range []struct {
			key string
			set bool
		}{
			{"jar", j.Jar != ""}, {"class", j.Class != ""}, {"arguments", j.Arguments != nil}, {"packages", j.Packages != ""}, {"cores", j.Cores != 0},
			{"memory", j.Memory != ""}, {"driverMemory", j.DriverMemory != ""}, {"config", j.Config != nil},
		} {
			if f.set {
				c.Add(path+"."+f.key, "is only supported for jobs of kind %s; remove it", config.OnSpark)
			}
		}
		return
	}
	c.LocalFile(path+".jar", &j.Jar)
	c.LocalFile(path+".packages", &j.Packages)
	c.Settings(path+".config", j.Config, nil)
	switch {
	case c.Config.Spark == nil:
		c.Add(path+".kind", "jobs of kind %s require a Spark cluster; add spark: {}", config.OnSpark)
	case c.Config.Spark.Memory != "" && systemd.HeapBytes(j.Memory) > systemd.HeapBytes(c.Config.Spark.Memory):
		c.Add(path+".memory", "executor memory %s exceeds the worker memory of %s; reduce it or increase spark.memory", j.Memory, c.Config.Spark.Memory)
	case j.Jar == "" && (j.Class != "" || j.Arguments != nil):
		c.Add(path+".jar", "is required when class or arguments is set; specify the path of your JAR file, or remove those keys to run the built-in application")
	case j.Jar != "" && j.Args != nil:
		c.Add(path+".args", "only applies to the built-in application; use arguments with your own JAR file")
	case j.Jar == "":
		requireCheckpoints(c, j.Name)
	}
}

// Check validates a user-supplied jar. It does not check the flags, because starting a JVM would take seconds.
func (runner) Check(_ context.Context, c config.Config, _ string, index int, _ []string) (problems problem.List) {
	if j := c.Jobs[index]; j.Jar != "" {
		if key, err := checkJar(j); err != nil {
			problems.Add(fmt.Sprintf("jobs[%d].%s", index, key), "%v", err)
		}
	}
	return problems
}

// manifestLimit is the maximum number of bytes read from a jar's manifest. Large manifests have an entry per
// file.
const manifestLimit = 1 << 20

// checkJar validates the job against its jar, and returns the offending key along with the error. Spark would
// only report these errors at run time.
func checkJar(j config.Job) (key string, err error) {
	jar, err := zip.OpenReader(j.Jar)
	if err != nil {
		return "jar", fmt.Errorf("%s is not a valid JAR file: %w", j.Jar, err)
	}
	defer jar.Close()
	if j.Class != "" {
		_, err := fs.Stat(jar, strings.ReplaceAll(j.Class, ".", "/")+".class")
		if errors.Is(err, fs.ErrNotExist) && j.Packages == "" {
			return "class", fmt.Errorf("class %s not found in %s; use the fully qualified name, such as forum.Main", j.Class, j.Jar)
		}
		return "", nil
	}
	manifest, err := jar.Open("META-INF/MANIFEST.MF")
	if err == nil {
		defer manifest.Close()
		var text []byte
		text, err = io.ReadAll(io.LimitReader(manifest, manifestLimit))
		for line := range strings.Lines(string(text)) {
			if name, _, _ := strings.Cut(line, ":"); strings.EqualFold(name, "Main-Class") {
				return "", nil
			}
		}
	}
	return "class", errors.Join(fmt.Errorf("is required because %s has no Main-Class in its manifest; specify the fully qualified name, such as forum.Main", j.Jar), err)
}
