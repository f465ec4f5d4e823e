#!/bin/sh
# Makes the files of this directory with OpenSSL and Java's keytool. Their keys protect nothing.
set -eu
rm -f ./*.pem ./*.p12 ./*.jks
new="openssl req -x509 -days 36500 -nodes"
curve="-newkey ec -pkeyopt ec_paramgen_curve:P-256"
$new $curve -subj /CN=root -keyout root.key -out root.pem
$new $curve -subj /CN=issuer -keyout issuer.key -out issuer.crt -CA root.pem -CAkey root.key
$new -newkey rsa:2048 -subj /CN=broker -keyout leaf.key -out leaf.crt -CA issuer.crt -CAkey issuer.key
cat issuer.crt leaf.crt >chain.pem
openssl pkcs8 -topk8 -in leaf.key -passout pass:key-secret -out encrypted.pem
openssl rsa -traditional -in leaf.key -out pkcs1.pem
openssl pkcs12 -export -name broker -in chain.pem -inkey leaf.key -passout pass:secret -out keys.p12
keytool -importkeystore -srckeystore keys.p12 -srcstorepass secret -srcalias broker \
	-destkeystore keys.jks -deststoretype JKS -deststorepass secret -destkeypass key-secret
keytool -importcert -noprompt -file root.pem -storepass secret -keystore trust.p12
keytool -importcert -noprompt -file root.pem -storepass secret -keystore trust.jks -storetype JKS
rm ./*.key ./*.crt
for scheme in SHA1-3DES SHA1-RC4-128 SHA1-RC4-40 MD5-DES; do
	openssl pkcs8 -topk8 -provider legacy -provider default -v1 PBE-$scheme -in pkcs1.pem -passout pass:key-secret
done >pbes1.pem
{
	openssl req -x509 -days 36500 -key pkcs1.pem -subj /CN=negative -set_serial -5
	openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:secp256k1 -keyout odd.key -subj /CN=curve
	cat root.pem
} >bundle.pem
rm odd.key
LC_ALL=C.UTF-8 keytool -importkeystore -srckeystore keys.p12 -srcstorepass secret -srcalias broker \
	-destkeystore unicode.jks -deststoretype JKS -deststorepass 'secret§' -destkeypass 'secret€'
cp keys.p12 two.p12
keytool -genkeypair -keystore two.p12 -storepass secret -alias second -keyalg EC -dname CN=second -validity 36500
