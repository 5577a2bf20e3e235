package zookeeper

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/adler32"
	"io"
	"path"
	"strconv"
	"strings"

	"weir/provision/remote"
)

const (
	currentEpoch, acceptedEpoch = "currentEpoch", "acceptedEpoch"
	// maxArchiveBytes limits the uncompressed archive, and any snapshot in it.
	maxArchiveBytes = 2 << 30
	// maxTxnBytes is far above jute.maxbuffer, whose default is 1 MiB.
	maxTxnBytes = 64 << 20
	// maxSpans limits the runs of transactions in one member's logs. Only an election or a restart begins a new one.
	maxSpans = 10_000
)

// span is a run of consecutive transactions in one log.
type span struct {
	file        string
	first, last uint64
}

// readArchive parses the data files. A tar.Reader repeats a read error in Next, so a broken archive is never reported as a damaged file.
func (d *storedData) readArchive(encoded string) error {
	unzipped, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
	if err != nil {
		return err
	}
	limited := &io.LimitedReader{R: unzipped, N: maxArchiveBytes}
	d.epochs = map[string]uint64{}
	for archive := tar.NewReader(limited); ; {
		file, err := archive.Next()
		switch {
		case limited.N == 0 || len(d.spans) > maxSpans || err == nil && file.Size > maxArchiveBytes:
			return errors.New("the files exceed 2 GiB, or 10,000 runs of transactions")
		case limited.N == maxArchiveBytes:
			return errors.New("tar has failed")
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
		if problem := d.readFile(remote.Plain(path.Base(file.Name)), file.Size, archive); problem != "" && d.found.Data == "" {
			d.found.Data = remote.Plain(path.Join("/", file.Name)) + " " + problem
		}
	}
}

// readFile returns the reason for which ZooKeeper would reject a file, or "".
func (d *storedData) readFile(name string, size int64, r io.Reader) (problem string) {
	switch {
	case size == 0:
		return "is empty"
	case strings.HasPrefix(name, "log."):
		return d.readLog(name, bufio.NewReader(r))
	case strings.HasPrefix(name, "snapshot."):
		d.snapshot = name
		if compressed := strings.Count(name, ".") > 1; !compressed && !sealed(r, size) {
			return "has a wrong checksum"
		}
		return ""
	}
	line := bufio.NewScanner(r)
	line.Scan()
	var err error
	if d.epochs[name], err = strconv.ParseUint(line.Text(), 10, 63); err != nil {
		return "does not contain a number"
	}
	return ""
}

// sealed reports whether a snapshot ends with the checksum of everything before it (SnapStream.sealStream).
func sealed(r io.Reader, size int64) bool {
	var seal struct {
		Sum uint64
		_   [5]byte
	}
	sum := adler32.New()
	_, err := io.CopyN(sum, r, size-int64(binary.Size(seal)))
	return err == nil && binary.Read(r, binary.BigEndian, &seal) == nil && seal.Sum == uint64(sum.Sum32())
}

// readLog adds the transactions of a log. As in FileTxnLog.FileTxnIterator, padding or a partial record ends the log without an error.
func (d *storedData) readLog(name string, r io.Reader) (problem string) {
	const zxidOffset, endOfRecord = 12, 'B'
	var header [16]byte
	if _, err := io.ReadFull(r, header[:]); err != nil || string(header[:4]) != "ZKLG" {
		return "has an invalid header"
	}
	for len(d.spans) <= maxSpans {
		var record struct {
			Sum  uint64
			Size uint32
		}
		if binary.Read(r, binary.BigEndian, &record) != nil || record.Size == 0 {
			break
		} else if record.Size > maxTxnBytes {
			return "has an invalid record length"
		}
		txn := make([]byte, record.Size+1)
		if _, err := io.ReadFull(r, txn); err != nil || txn[record.Size] != endOfRecord {
			break
		} else if record.Size < zxidOffset+8 || uint64(adler32.Checksum(txn[:record.Size])) != record.Sum {
			return "has a wrong checksum"
		}
		zxid := binary.BigEndian.Uint64(txn[zxidOffset:])
		if n := len(d.spans) - 1; n >= 0 && d.spans[n].file == name && d.spans[n].last+1 == zxid {
			d.spans[n].last = zxid
		} else {
			d.spans = append(d.spans, span{name, zxid, zxid})
		}
	}
	return ""
}
