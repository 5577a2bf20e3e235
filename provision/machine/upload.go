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
	// Gzip says that the tar is compressed: it is for trees that shrink by it.
	Gzip bool
	Open func() (io.ReadSeekCloser, error)
}

// Packs finds the pack of a release that a plan wants to unpack.
type Packs func(ctx context.Context, r Release) (Pack, error)

// payload is the contents that the steps consume from standard input, one
// after the other, each with its size known beforehand.
type payload struct {
	io.Reader
	closers []io.Closer
	sizes   map[int]packSize
}

type packSize struct {
	bytes int64
	gzip  bool
	// resumed says that the bytes are the rest of what is there in part.
	resumed bool
	// there is the path of the complete pack on the machine; bytes is 0 then.
	remotePath string
}

func openPayload(ctx context.Context, r remote.Runner, steps []Step, packs Packs) (*payload, error) {
	p := &payload{sizes: map[int]packSize{}}
	var parts []io.Reader
	for i, s := range steps {
		if content, ok := s.content(); ok {
			parts = append(parts, strings.NewReader(content))
			p.sizes[i] = packSize{bytes: int64(len(content))}
		}
		if s.Kind != "release" || s.Action == Remove {
			continue
		}
		file, size, err := openRelease(ctx, r, *s.release, packs)
		if err != nil {
			p.Close()
			return nil, fmt.Errorf("release %s: %w", s.Target, err)
		}
		p.closers = append(p.closers, file)
		parts = append(parts, file)
		p.sizes[i] = size
	}
	p.Reader = io.MultiReader(parts...)
	return p, nil
}

// openRelease opens a release's pack where its stream to the machine begins.
func openRelease(ctx context.Context, r remote.Runner, release Release, packs Packs) (io.ReadCloser, packSize, error) {
	pack, err := packs(ctx, release)
	if err != nil {
		return nil, packSize{}, err
	}
	file, err := pack.Open()
	if err != nil {
		return nil, packSize{}, err
	}
	if r == nil { // for show: the whole of it
		return file, packSize{bytes: pack.Size, gzip: pack.Gzip}, nil
	}
	skipped, remotePath, err := resume(ctx, r, release, pack, file)
	if err != nil {
		_ = file.Close()
		return nil, packSize{}, err
	}
	return file, packSize{bytes: pack.Size - skipped, gzip: pack.Gzip, resumed: skipped > 0 && remotePath == "", remotePath: remotePath}, nil
}

func (p *payload) Close() {
	for _, c := range p.closers {
		_ = c.Close()
	}
}

// content returns the content that a step writes to a file, and whether it writes one.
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

// worthResuming is the size of a pack, in bytes, from which a machine is asked which part
// of it has arrived: the question takes as long as sending this much.
const minResumeSize = 4 << 20

// partial returns the path at which a release's tree grows until it is complete and is
// renamed.
func partial(dir string) string { return path.Join(path.Dir(dir), ".new-"+path.Base(dir)) }

// packsDir is the directory in which a machine can have packs, each named by its release's
// digest. Containers have those of this computer's cache there, so that nothing is sent to
// them.
const packsDir = "/var/cache/weir"

// atHand is the answer of a machine that has the whole pack.
const packPresent = "at hand"

// resume leaves pack's file where the stream to a machine goes on that was cut
// off before, and returns how many bytes it passed over; there is where the machine
// has the whole pack, or "". The machine tells the digests of the files that did
// arrive; the first one in the pack that is not among them is where the rest begins.
// Whatever the machine says, the complete tree is verified there.
//
// Whole files, and not the bytes of the stream, because the machine then keeps
// nothing twice and a stream that is not cut off costs nothing more. A
// compressed pack cannot be entered in the middle; those are programs, and small.
func resume(ctx context.Context, r remote.Runner, release Release, pack Pack, file io.ReadSeeker) (skipped int64, remotePath string, err error) {
	if pack.Gzip || pack.Size < minResumeSize {
		return 0, "", nil
	}
	remotePath = path.Join(packsDir, release.Digest+".tar")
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

// arrived is the script that tells what is there of a release.
func resumeScript(pack string, size int64, partial string) string {
	return fmt.Sprintf(resumeTemplate, remote.Quote(pack), size, packPresent, remote.Quote(partial))
}

// arrivedScript lists what is there of a release as sha256sum does.
const resumeTemplate = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if [ "$(stat -Lc %%s %s 2>/dev/null)" = %d ]; then echo %q; exit 0; fi
cd %s 2>/dev/null || exit 0
if command -v openssl >/dev/null; then hash='openssl dgst -sha256 -r'; else hash='sha256sum --binary'; fi
find . -type f -print0 | xargs -0 -r $hash
`

// parseArrived reads lines "DIGEST *./PATH"; what is none counts for nothing.
func parseDigests(text string) map[string]string {
	have := map[string]string{}
	for line := range strings.Lines(text) {
		if digest, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " *./"); ok {
			have[name] = digest
		}
	}
	return have
}

// tarBlock is the unit, in bytes, in which a tar file is written.
const tarBlock = 512

// leftOff returns where in a tar file the first file begins that is not among
// those that a machine has, by name and sha256.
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
			return 0, fmt.Errorf("read the packed release: %w", err)
		}
		if header.Typeflag == tar.TypeReg {
			digest, has := have[header.Name]
			if !has {
				return offset, nil
			}
			h := sha256.New()
			if _, err := io.Copy(h, archive); err != nil {
				return 0, fmt.Errorf("read the packed release: %w", err)
			}
			if hex.EncodeToString(h.Sum(nil)) != digest {
				return offset, nil
			}
		}
		offset = (read.n + tarBlock - 1) / tarBlock * tarBlock
	}
}

// counter counts what is read.
type counter struct {
	r io.Reader
	n int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}
