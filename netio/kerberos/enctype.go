package kerberos

import (
	"strconv"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
)

// isStrong reports whether an encryption type is one of the four AES types.
func isStrong(enctype int32) bool {
	return enctype >= etypeID.AES128_CTS_HMAC_SHA1_96 && enctype <= etypeID.AES256_CTS_HMAC_SHA384_192
}

// enctypeName returns the name of an encryption type in krb5.conf.
func enctypeName(enctype int32) string {
	if name, ok := enctypeNames[enctype]; ok {
		return name
	}
	return "number " + strconv.Itoa(int(enctype))
}

var enctypeNames = map[int32]string{
	etypeID.DES_CBC_CRC:                "des-cbc-crc",
	etypeID.DES_CBC_MD5:                "des-cbc-md5",
	etypeID.DES3_CBC_SHA1_KD:           "des3-cbc-sha1",
	etypeID.AES128_CTS_HMAC_SHA1_96:    "aes128-cts-hmac-sha1-96",
	etypeID.AES256_CTS_HMAC_SHA1_96:    "aes256-cts-hmac-sha1-96",
	etypeID.AES128_CTS_HMAC_SHA256_128: "aes128-cts-hmac-sha256-128",
	etypeID.AES256_CTS_HMAC_SHA384_192: "aes256-cts-hmac-sha384-192",
	etypeID.RC4_HMAC:                   "arcfour-hmac",
	etypeID.CAMELLIA128_CTS_CMAC:       "camellia128-cts-cmac",
	etypeID.CAMELLIA256_CTS_CMAC:       "camellia256-cts-cmac",
}
