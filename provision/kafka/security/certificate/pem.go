package certificate

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var (
	pemBoundary = regexp.MustCompile(`-----(BEGIN|END) ([A-Z0-9 ]+)-----`)
	lineBreak   = regexp.MustCompile(`\s*[\r\n]\s*`)
)

// DecodePEM returns the blocks of a PEM file as editors and shells leave it: with a byte-order mark, in UTF-16 (PowerShell),
// with any line ending, indented, or concatenated from files without a final newline. Unlike [pem.Decode], it reports a damaged
// block; it still returns the intact ones.
func DecodePEM(text []byte) (blocks []*pem.Block, err error) {
	if text, err = toUTF8(text); err != nil {
		return nil, err
	}
	begun := 0
	for _, match := range pemBoundary.FindAllSubmatchIndex(text, -1) {
		if string(text[match[2]:match[3]]) != "BEGIN" {
			continue
		}
		begun++
		kind, rest := string(text[match[4]:match[5]]), text[match[1]:]
		end := pemBoundary.FindIndex(rest)
		var block *pem.Block
		if end != nil {
			body := lineBreak.ReplaceAll(bytes.TrimSpace(rest[:end[0]]), []byte("\n"))
			block, _ = pem.Decode(fmt.Appendf(nil, "%s\n%s\n%s\n", text[match[0]:match[1]], body, rest[end[0]:end[1]]))
		}
		if block == nil {
			err = cmp.Or(err, fmt.Errorf("PEM block %d (%s) is truncated or corrupt", begun, kind))
			continue
		}
		blocks = append(blocks, block)
	}
	return blocks, err
}

// toUTF8 removes a byte-order mark, and converts the text if the mark indicates UTF-16.
func toUTF8(text []byte) ([]byte, error) {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	return text, err
}

// ParseAll returns the certificates of a PEM file in their order, and ignores its other blocks.
func ParseAll(text string) (all []*x509.Certificate, err error) {
	blocks, err := DecodePEM([]byte(text))
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", len(all)+1, err)
		}
		all = append(all, c)
	}
	return all, nil
}

func encodeAll(certificates []*x509.Certificate) (text string) {
	for _, c := range certificates {
		text += encode("CERTIFICATE", c.Raw)
	}
	return text
}
