package certificate

import (
	"bytes"
	"crypto"
	"crypto/cipher"
	"crypto/des"  // only to read existing keys
	"crypto/sha1" // only to read existing keys
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/youmark/pkcs8"
)

// The errors of [ParseKey] that callers add a next step to.
var (
	ErrNoKey         = errors.New("no private key found")
	ErrNoPassword    = errors.New("the private key is encrypted")
	ErrWrongPassword = errors.New("incorrect password for the private key")
)

var (
	oidPBES2       = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}
	oidPBESHA13DES = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 1, 3}
)

// ParseKey returns the first private key of a PEM file: PKCS #8, PKCS #1 or SEC 1, encrypted or not.
func ParseKey(text []byte, password string) (crypto.Signer, error) {
	blocks, err := DecodePEM(text)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(blocks, func(b *pem.Block) bool { return strings.HasSuffix(b.Type, "PRIVATE KEY") })
	if i < 0 {
		return nil, ErrNoKey
	}
	block := blocks[i]
	switch legacy := block.Headers["DEK-Info"] != ""; {
	case !legacy && block.Type != "ENCRYPTED PRIVATE KEY":
		return ParseKeyDER(block.Bytes)
	case password == "":
		return nil, ErrNoPassword
	case legacy:
		//lint:ignore SA1019 openssl rsa -aes256 -traditional writes this form, and the key is a local file.
		der, _ := x509.DecryptPEMBlock(block, []byte(password))
		return decrypted(der)
	}
	return decryptPKCS8(block.Bytes, password)
}

// ParseKeyDER parses an unencrypted key in any of the three forms. PEM labels are not reliable enough to choose one.
func ParseKeyDER(der []byte) (crypto.Signer, error) {
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	key, err := x509.ParsePKCS8PrivateKey(der)
	if signer, ok := key.(crypto.Signer); ok && err == nil {
		return signer, nil
	}
	return nil, errors.New("the private key is not a valid RSA, ECDSA or Ed25519 key")
}

// decrypted parses the result of a decryption, which is garbage if the password was wrong.
func decrypted(der []byte) (crypto.Signer, error) {
	key, err := ParseKeyDER(der)
	if err != nil {
		return nil, ErrWrongPassword
	}
	return key, nil
}

func decryptPKCS8(der []byte, password string) (crypto.Signer, error) {
	var info struct {
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte
	}
	if _, err := asn1.Unmarshal(der, &info); err != nil || len(info.Data) == 0 || len(info.Data)%des.BlockSize != 0 {
		return nil, errors.New("the encrypted private key is corrupt or uses an unsupported stream cipher")
	}
	switch algorithm := info.Algorithm.Algorithm; {
	case algorithm.Equal(oidPBESHA13DES):
		return decrypt3DES(info.Algorithm.Parameters.FullBytes, info.Data, password)
	case !algorithm.Equal(oidPBES2):
		return nil, fmt.Errorf("the private key is encrypted with an unsupported algorithm (OID %s)", algorithm)
	}
	key, err := pkcs8.ParsePKCS8PrivateKey(der, []byte(password))
	if signer, ok := key.(crypto.Signer); ok && err == nil {
		return signer, nil
	}
	return nil, fmt.Errorf("%w, or its cipher is not AES or 3DES", ErrWrongPassword)
}

// decrypt3DES decrypts a key that was encrypted with PBE-SHA1-3DES, the usual choice for Kafka because Java 17 reads no
// PBES2 key from a PEM file. The PKCS #8 library does not implement it, and the PKCS #12 library does not export it.
func decrypt3DES(parameters, data []byte, password string) (crypto.Signer, error) {
	const keyID, ivID, keyBytes, maxIterations = 1, 2, 24, 10_000_000
	var p struct {
		Salt       []byte
		Iterations int
	}
	if _, err := asn1.Unmarshal(parameters, &p); err != nil || len(p.Salt) == 0 || p.Iterations < 1 || p.Iterations > maxIterations {
		return nil, errors.New("the encrypted private key has invalid parameters")
	}
	block, err := des.NewTripleDESCipher(derivePKCS12(keyID, password, p.Salt, p.Iterations, keyBytes))
	if err != nil {
		return nil, err
	}
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, derivePKCS12(ivID, password, p.Salt, p.Iterations, des.BlockSize)).CryptBlocks(plain, data)
	return decrypted(plain[:max(0, len(plain)-int(plain[len(plain)-1]))])
}

// derivePKCS12 is the key derivation of RFC 7292, appendix B.2, with SHA-1.
func derivePKCS12(id byte, password string, salt []byte, iterations, size int) (out []byte) {
	const v = sha1.BlockSize
	fill := func(b []byte) []byte { return bytes.Repeat(b, v)[:(len(b)+v-1)/v*v] }
	var bmp []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		bmp = binary.BigEndian.AppendUint16(bmp, unit)
	}
	input := slices.Concat(fill(salt), fill(bmp))
	for len(out) < size {
		sum := sha1.Sum(slices.Concat(bytes.Repeat([]byte{id}, v), input))
		for range iterations - 1 {
			sum = sha1.Sum(sum[:])
		}
		out = append(out, sum[:]...)
		addend := fill(sum[:])
		for chunk := range slices.Chunk(input, v) {
			for i, carry := v-1, 1; i >= 0; i-- {
				carry += int(chunk[i]) + int(addend[i])
				chunk[i], carry = byte(carry), carry>>8
			}
		}
	}
	return out[:size]
}

// IndexOfKey returns the index of the first certificate that belongs to the key, or -1.
func IndexOfKey(certificates []*x509.Certificate, key crypto.Signer) int {
	return indexOfPublicKey(certificates, key.Public())
}

func indexOfPublicKey(certificates []*x509.Certificate, key crypto.PublicKey) int {
	return slices.IndexFunc(certificates, func(c *x509.Certificate) bool {
		public, ok := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		return ok && public.Equal(key)
	})
}
