package machine

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"weir/provision/remote"
)

// Pack is a packed release, ready to be streamed.
type Pack struct {
	Size int64
	// Gzip is true if the tar file is compressed, which is done only for trees that compress well.
	Gzip bool
	Open func() (io.ReadSeekCloser, error)
}

// Packs returns the pack of a release that a plan needs to unpack. Its errors name the release.
type Packs func(ctx context.Context, r Release) (Pack, error)

// payload is the concatenated content that the steps read from stdin. The size of each part is known in
// advance.
type payload struct {
	io.Reader
	closers []io.Closer
	sizes   map[int]packSize
	uploads map[string]*upload // by the release's name and version
}

type packSize struct {
	bytes int64
	gzip  bool
	// resumed is true if the bytes continue a partial upload.
	resumed bool
	// remotePath is the path of the complete pack if the machine already has it. In that case bytes is 0.
	remotePath string
}

func openPayload(ctx context.Context, r remote.Runner, steps []Step, packs Packs) (*payload, error) {
	p := &payload{sizes: map[int]packSize{}, uploads: map[string]*upload{}}
	var parts []io.Reader
	for i, s := range steps {
		if content, ok := s.content(); ok {
			parts = append(parts, strings.NewReader(content))
			p.sizes[i] = packSize{bytes: int64(len(content))}
		}
		if !s.Unpacks() {
			continue
		}
		file, size, err := openRelease(ctx, r, *s.release, packs)
		if err != nil {
			p.Close()
			return nil, err
		}
		p.closers = append(p.closers, file)
		p.uploads[s.Target] = &upload{pack: file, size: size.bytes}
		parts = append(parts, p.uploads[s.Target])
		p.sizes[i] = size
	}
	p.Reader = io.MultiReader(parts...)
	return p, nil
}

// openRelease opens a release's pack and seeks to the offset at which the upload should start.
func openRelease(ctx context.Context, r remote.Runner, release Release, packs Packs) (io.ReadCloser, packSize, error) {
	pack, err := packs(ctx, release)
	if err != nil {
		return nil, packSize{}, err
	}
	file, err := pack.Open()
	if err != nil {
		return nil, packSize{}, fmt.Errorf("release %s %s: %w", release.Name, release.Version, err)
	}
	if r == nil { // without a runner the script is only displayed, so assume a full upload
		return file, packSize{bytes: pack.Size, gzip: pack.Gzip}, nil
	}
	skipped, remotePath, err := resume(ctx, r, release, pack, file)
	if err != nil {
		_ = file.Close()
		return nil, packSize{}, fmt.Errorf("release %s %s: %w", release.Name, release.Version, err)
	}
	return file, packSize{bytes: pack.Size - skipped, gzip: pack.Gzip, resumed: skipped > 0 && remotePath == "", remotePath: remotePath}, nil
}

func (p *payload) Close() {
	for _, c := range p.closers {
		_ = c.Close()
	}
}

// Unpacks reports whether the step needs the pack of a release.
func (s Step) Unpacks() bool { return s.Kind == "release" && s.Action != Remove }

// content returns the content that a step writes to a file, and whether the step writes one.
func (s Step) content() (string, bool) {
	switch {
	case s.Action == Remove:
		return "", false
	case s.Kind == "file" && !s.keepContent:
		return s.file.Content, true
	case s.Kind == "manifest":
		return s.manifest, true
	}
	return "", false
}

// minResumeSize is the smallest pack, in bytes, for which the machine is checked for a partial upload. The
// check takes about as long as uploading this much.
const minResumeSize = 4 << 20

// partial returns the temporary directory in which a release is unpacked before it is renamed to dir.
func partial(dir string) string { return path.Join(path.Dir(dir), ".new-"+path.Base(dir)) }

// PacksDir is the directory in which a machine may already have packs, named by release digest. Containers
// mount the workstation's cache there, so nothing has to be uploaded to them.
const PacksDir = "/var/cache/weir"

// Stageable reports whether a copy of the pack in [PacksDir] replaces its upload.
func (p Pack) Stageable() bool { return !p.Gzip && p.Size >= minResumeSize }

// packPresent is the script's output if the machine has the complete pack.
const packPresent = "at hand"

// resume seeks file to the offset at which an interrupted upload should continue, and returns the number of
// bytes skipped. remotePath is the location of the complete pack on the machine, or "". The machine reports the
// digests of the files it already has, and the upload continues at the first file in the pack that is missing.
// That report does not have to be trusted, because the complete tree is verified on the machine.
//
// Resuming at file boundaries instead of byte offsets means that the machine never stores the data twice, and
// that an uninterrupted upload has no overhead. A compressed pack cannot be resumed, but only small binaries
// are compressed.
func resume(ctx context.Context, r remote.Runner, release Release, pack Pack, file io.ReadSeeker) (skipped int64, remotePath string, err error) {
	if !pack.Stageable() {
		return 0, "", nil
	}
	remotePath = path.Join(PacksDir, release.Digest+".tar")
	result, err := r.Run(ctx, remote.Script{Step: "resume", Root: true, Text: resumeScript(remotePath, pack.Size, partial(release.Dir()))})
	if err != nil {
		return 0, "", err
	}
	if strings.TrimSpace(string(result.Stdout)) == packPresent {
		skipped = pack.Size
	} else {
		remotePath = ""
		skipped, err = resumeOffset(file, parseDigests(string(result.Stdout)))
	}
	if err == nil {
		_, err = file.Seek(skipped, io.SeekStart)
	}
	return skipped, remotePath, err
}

// resumeScript returns a script that reports which parts of a release the machine already has.
func resumeScript(pack string, size int64, partial string) string {
	return fmt.Sprintf(resumeTemplate, remote.Quote(pack), size, packPresent, remote.Quote(partial))
}

// resumeTemplate lists the files of a partial release in sha256sum format.
const resumeTemplate = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if [ "$(stat -Lc %%s %s 2>/dev/null)" = %d ]; then echo %q; exit 0; fi
cd %s 2>/dev/null || exit 0
if command -v openssl >/dev/null; then hash='openssl dgst -sha256 -r'; else hash='sha256sum --binary'; fi
find . -type f -print0 | xargs -0 -r $hash
`

// parseDigests parses lines of the form "DIGEST *./PATH" and ignores all others.
func parseDigests(text string) map[string]string {
	have := map[string]string{}
	for line := range strings.Lines(text) {
		if digest, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " *./"); ok {
			have[name] = digest
		}
	}
	return have
}

// tarBlock is the block size of the tar format, in bytes.
const tarBlock = 512

// resumeOffset returns the offset in a tar file of the first file that the machine does not have, comparing by
// name and SHA-256.
func resumeOffset(pack io.Reader, have map[string]string) (offset int64, err error) {
	if len(have) == 0 {
		return 0, nil
	}
	read := &counter{r: pack}
	archive := tar.NewReader(read)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return offset, nil
		}
		if err != nil {
			return 0, fmt.Errorf("read release archive: %w", err)
		}
		if header.Typeflag == tar.TypeReg {
			digest, has := have[header.Name]
			if !has {
				return offset, nil
			}
			h := sha256.New()
			if _, err := io.Copy(h, archive); err != nil {
				return 0, fmt.Errorf("read release archive: %w", err)
			}
			if hex.EncodeToString(h.Sum(nil)) != digest {
				return offset, nil
			}
		}
		offset = (read.n + tarBlock - 1) / tarBlock * tarBlock
	}
}

// counter is a reader that counts the bytes read.
type counter struct {
	r io.Reader
	n int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}
