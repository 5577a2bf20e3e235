package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// engineFiles holds the sources of the baseline engines and their Maven dependency lists.
//
//go:embed engines
var engineFiles embed.FS

// errNoEngine means that a baseline engine is unavailable.
var errNoEngine = errors.New("baseline engine is unavailable")

// mavenTimeout allows for downloading Spark, which is 300 MB, over a slow connection.
const mavenTimeout = 20 * time.Minute

// measureStreams compares the calculator with a Kafka Streams program.
func measureStreams(ctx context.Context, l *lab) (findings, error) {
	return l.compareJava(ctx, "streams", "Kafka Streams 3.9.2 (one store per partition, exactly_once_v2)", 7, 25, func(java []string, in *input, dir string) []string {
		return append(java, "-Xmx2g", "StreamsSums", in.brokers, in.topic, fmt.Sprint(in.messages), dir)
	})
}

// compareJava builds the Java program in engines/NAME and passes it to compareEngines.
func (l *lab) compareJava(ctx context.Context, name, what string, minCPURatio float64, warm int64, command func(java []string, in *input, dir string) []string) (findings, error) {
	dir, err := buildJava(ctx, name)
	if errors.Is(err, errNoEngine) && ctx.Err() == nil {
		why, _, _ := strings.Cut(err.Error(), "\n")
		return findings{notes: []string{fmt.Sprintf("**Not measured:** comparison with %s: %s.", what, why)}}, nil
	}
	if err != nil {
		return findings{}, err
	}
	java := []string{"java", "-cp", filepath.Join(dir, "classes") + ":" + filepath.Join(dir, "jars", "*")}
	return l.compareEngines(ctx, engine{
		name: name, warm: warm, counted: parseCounted, finish: readTotals,
		command: func(in *input, dir string) []string { return command(java[:len(java):len(java)], in, dir) },
	}, what, minCPURatio)
}

// buildJava fetches a program's dependencies with Maven and compiles it, unless an earlier run already has. The
// completion marker is written last, so that an interrupted build is redone.
func buildJava(ctx context.Context, name string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, mavenTimeout)
	defer cancel()
	files, err := fs.Sub(engineFiles, "engines/"+name)
	if err != nil {
		return "", err
	}
	dir, err := filepath.Abs(filepath.Join(cache, name))
	if err != nil {
		return "", err
	}
	digest, sources, err := digestOf(files)
	if err != nil {
		return "", err
	}
	done := filepath.Join(dir, "done")
	if was, err := os.ReadFile(done); err == nil && bytes.Equal(was, digest) {
		return dir, nil
	}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755), os.CopyFS(dir, files)); err != nil {
		return "", err
	}
	for _, command := range [][]string{
		{"mvn", "--batch-mode", "--quiet", "-Dstyle.color=never", "dependency:copy-dependencies", "-DoutputDirectory=jars", "-DincludeScope=runtime"},
		append([]string{"javac", "-cp", "jars/*", "-d", "classes"}, sources...),
	} {
		cmd := exec.CommandContext(ctx, command[0], command[1:]...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%w: %s: %w\n%s", errNoEngine, command[0], err, out)
		}
	}
	return dir, os.WriteFile(done, digest, 0o644)
}

// digestOf returns a digest of all of a program's files, and the names of its Java sources.
func digestOf(files fs.FS) (digest []byte, sources []string, err error) {
	entries, err := fs.ReadDir(files, ".")
	if err != nil {
		return nil, nil, err
	}
	h := sha256.New()
	for _, entry := range entries {
		text, err := fs.ReadFile(files, entry.Name())
		if err != nil {
			return nil, nil, err
		}
		fmt.Fprintf(h, "%s %d\n%s", entry.Name(), len(text), text)
		if strings.HasSuffix(entry.Name(), ".java") {
			sources = append(sources, entry.Name())
		}
	}
	return []byte(hex.EncodeToString(h.Sum(nil))), sources, nil
}
