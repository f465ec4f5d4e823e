package certs

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/rc4"
	"crypto/sha1"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"slices"

	"github.com/youmark/pkcs8"
)

// pbeIterationsMax bounds a key file's iteration count, as in Java.
const pbeIterationsMax = 5_000_000

// Purposes of a PKCS#12 key derivation.
const (
	deriveKey byte = 1
	deriveIV  byte = 2
)

// pbeParameters are the parameters of PBES1 (RFC 8018) and the PKCS#12 schemes (RFC 7292). For a
// long time Apache Kafka supported only these schemes for encrypted PEM keys. They are implemented
// here because the pkcs8 library supports only PBES2.
type pbeParameters struct {
	Salt       []byte
	Iterations int
}

// decryptPKCS8 parses an EncryptedPrivateKeyInfo.
func decryptPKCS8(der []byte, password string) (any, error) {
	var info struct {
		Scheme pkix.AlgorithmIdentifier
		Data   []byte
	}
	if _, err := asn1.Unmarshal(der, &info); err != nil {
		return nil, err
	}
	var p pbeParameters
	if _, err := asn1.Unmarshal(info.Scheme.Parameters.FullBytes, &p); err != nil {
		return pkcs8.ParsePKCS8PrivateKey(der, []byte(password))
	}
	if len(p.Salt) == 0 || p.Iterations < 1 || p.Iterations > pbeIterationsMax {
		return nil, errors.New("the salt or iteration count is out of range")
	}
	plain := slices.Clone(info.Data)
	if err := p.decrypt(info.Scheme.Algorithm.String(), password, plain); err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(plain) // the parser ignores the cipher's trailing padding
	if err != nil {
		return nil, errors.New("incorrect password")
	}
	return key, nil
}

// decrypt decrypts data in place.
func (p pbeParameters) decrypt(scheme, password string, data []byte) error {
	const pkcs12 = "1.2.840.113549.1.12.1."
	switch scheme {
	case pkcs12 + "1": // PBE-SHA1-RC4-128
		return decryptRC4(p.derive(password, deriveKey, 16), data)
	case pkcs12 + "2": // PBE-SHA1-RC4-40
		return decryptRC4(p.derive(password, deriveKey, 5), data)
	case pkcs12 + "3": // PBE-SHA1-3DES
		return decrypt3DES(p.derive(password, deriveKey, 24), p.derive(password, deriveIV, 8), data)
	case "1.2.840.113549.1.5.3": // PBE-MD5-DES, which is 3DES with three equal keys
		sum := md5.Sum(append([]byte(password), p.Salt...))
		for range p.Iterations - 1 {
			sum = md5.Sum(sum[:])
		}
		return decrypt3DES(bytes.Repeat(sum[:8], 3), sum[8:], data)
	}
	return errors.New("the scheme " + scheme + " is not supported")
}

// derive implements the key derivation of RFC 7292, appendix B.2, with SHA-1.
func (p pbeParameters) derive(password string, purpose byte, size int) (out []byte) {
	fill := func(pattern []byte) []byte {
		length := (len(pattern) + sha1.BlockSize - 1) / sha1.BlockSize * sha1.BlockSize
		return bytes.Repeat(pattern, length/len(pattern)+1)[:length]
	}
	input := slices.Concat(fill(p.Salt), fill(inUTF16(password+"\x00")))
	for len(out) < size {
		sum := sha1.Sum(slices.Concat(fill([]byte{purpose}), input))
		for range p.Iterations - 1 {
			sum = sha1.Sum(sum[:])
		}
		out = append(out, sum[:]...)
		for block := range slices.Chunk(input, sha1.BlockSize) {
			for i, carry := len(block)-1, 1; i >= 0; i-- {
				carry += int(block[i]) + int(sum[i%sha1.Size])
				block[i], carry = byte(carry), carry>>8
			}
		}
	}
	return out[:size]
}

func decryptRC4(key, data []byte) error {
	stream, err := rc4.NewCipher(key)
	if err == nil {
		stream.XORKeyStream(data, data)
	}
	return err
}

func decrypt3DES(key, iv, data []byte) error {
	if len(data)%des.BlockSize != 0 {
		return errors.New("the encrypted key is truncated")
	}
	block, err := des.NewTripleDESCipher(key)
	if err == nil {
		cipher.NewCBCDecrypter(block, iv).CryptBlocks(data, data)
	}
	return err
}
