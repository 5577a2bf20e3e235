package remote

import "golang.org/x/crypto/ssh"

// keyCounter counts the keys that a handshake has offered, which x/crypto does not report. The library takes the
// signers in order, on the caller's goroutine, and first reads a signer's public key when it offers that key.
type keyCounter struct{ total, offered int }

// wrap returns signers that update the counter. Each keeps its interface, which determines the signature algorithms.
func (c *keyCounter) wrap(signers []ssh.Signer) []ssh.Signer {
	c.total = len(signers)
	var counted []ssh.Signer
	for i, signer := range signers {
		count := func() { c.offered = max(c.offered, i+1) }
		switch s := signer.(type) {
		case ssh.MultiAlgorithmSigner:
			signer = countedMultiSigner{s, count}
		case ssh.AlgorithmSigner:
			signer = countedSigner{s, count}
		}
		counted = append(counted, signer)
	}
	return counted
}

type countedSigner struct {
	ssh.AlgorithmSigner
	count func()
}

func (s countedSigner) PublicKey() ssh.PublicKey {
	s.count()
	return s.AlgorithmSigner.PublicKey()
}

type countedMultiSigner struct {
	ssh.MultiAlgorithmSigner
	count func()
}

func (s countedMultiSigner) PublicKey() ssh.PublicKey {
	s.count()
	return s.MultiAlgorithmSigner.PublicKey()
}
