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
