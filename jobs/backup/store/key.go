package store

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"
)

// The layout of an encrypted object, which docs/reference/backup-format.md specifies. It has the magic and the checksum of an unencrypted
// one, so that a release without encryption reports a newer format instead of damage.
const (
	encryptedMagic = "WEIRBAKE"
	idEnd          = len(encryptedMagic) + 24
	headerBytes    = idEnd + 32
	trailerBytes   = 16 + crc32.Size
)

// ErrCorrupt means that an object is not what was written. A wrong key never causes it.
var ErrCorrupt = errors.New("the integrity check failed")

var (
	keyForm    = regexp.MustCompile(`^WEIR-BACKUP-KEY-[0-9a-f]{64}$`)
	idForm     = regexp.MustCompile(`^key-[0-9a-f]{20}$`)
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Key is a secret encryption key in its text form, or [NoKey].
type Key string

// NoKey takes the place of the key of unencrypted objects. It is its own id.
const NoKey = "none"

// NewKey returns a random key.
func NewKey() Key {
	secret := make([]byte, 32)
	rand.Read(secret)
	return Key(fmt.Sprintf("WEIR-BACKUP-KEY-%x", secret))
}

// ParseKey accepts only the form of [NewKey], because a password could be guessed from its id.
func ParseKey(text string) (Key, error) {
	if text = strings.TrimSpace(text); !keyForm.MatchString(text) {
		return "", errors.New("invalid encryption key: expected WEIR-BACKUP-KEY- followed by 64 hexadecimal digits")
	}
	return Key(text), nil
}

// LoadKeys returns the keys with the given ids, whose text comes from read.
func LoadKeys(ids []string, read func(id string) ([]byte, error)) ([]Key, error) {
	keys := slices.Repeat([]Key{NoKey}, len(ids))
	for i, id := range ids {
		if id == NoKey {
			continue
		}
		text, err := read(id)
		if err == nil {
			keys[i], err = ParseKey(string(text))
		}
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", id, err)
		}
	}
	return keys, nil
}

// ID returns the key's public name.
func (k Key) ID() string {
	if k == NoKey {
		return NoKey
	}
	return fmt.Sprintf("key-%.10x", sha256.Sum256([]byte(k)))
}

// String returns the id, so that formatting a key does not reveal it.
func (k Key) String() string { return k.ID() }

// aead derives an AES key from the header, which has a random salt. It encrypts only one object, so the nonce can be zero.
func (k Key) aead(header []byte) (cipher.AEAD, error) {
	derived, err := hkdf.Key(sha256.New, []byte(k), header[idEnd:], string(header[:idEnd]), 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(derived)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// encrypt overwrites buffer if that is large enough. The result is valid only under the given name.
func (k Key) encrypt(buffer []byte, name string, plaintext []byte) ([]byte, error) {
	object := slices.Grow(buffer[:0], headerBytes+len(plaintext)+trailerBytes)[:headerBytes]
	copy(object, encryptedMagic+k.ID())
	rand.Read(object[idEnd:])
	aead, err := k.aead(object)
	if err != nil {
		return nil, err
	}
	object = aead.Seal(object, make([]byte, aead.NonceSize()), plaintext, []byte(name))
	return binary.BigEndian.AppendUint32(object, Checksum(name, object)), nil
}

// decrypt overwrites object.
func (k Key) decrypt(name string, object []byte) ([]byte, error) {
	if len(object) < headerBytes+trailerBytes {
		return nil, ErrCorrupt
	}
	aead, err := k.aead(object[:headerBytes])
	if err != nil {
		return nil, err
	}
	ciphertext := object[headerBytes : len(object)-crc32.Size]
	plaintext, err := aead.Open(ciphertext[:0], make([]byte, aead.NonceSize()), ciphertext, []byte(name))
	if err != nil {
		return nil, fmt.Errorf("%w: authentication tag mismatch", ErrCorrupt)
	}
	return plaintext, nil
}

// Checksum includes the object's name, so that an object under another's name is damaged.
func Checksum(name string, data []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte(name), castagnoli), castagnoli, data)
}

func isEncrypted(object []byte) bool { return bytes.HasPrefix(object, []byte(encryptedMagic)) }

// keyIDOf verifies the checksum first, so that a damaged header is not mistaken for an unknown key.
func keyIDOf(name string, object []byte) (string, error) {
	switch end := len(object) - crc32.Size; {
	case end < 0 || binary.BigEndian.Uint32(object[end:]) != Checksum(name, object[:end]):
		return "", fmt.Errorf("%w: checksum mismatch", ErrCorrupt)
	case !isEncrypted(object):
		return NoKey, nil
	case end < idEnd || !idForm.Match(object[len(encryptedMagic):idEnd]):
		return "", fmt.Errorf("%w: invalid header", ErrCorrupt)
	}
	return string(object[len(encryptedMagic):idEnd]), nil
}
