package sink

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
)

const nonValidating = "org.postgresql.ssl.NonValidatingFactory"

// ignoredParameters lists the parameters that tune pgJDBC's internals, and then those of MySQL's
// driver that remain in copied URLs, which pgJDBC ignores too.
const ignoredParameters = `
	adaptiveFetch adaptiveFetchMaximum adaptiveFetchMinimum allowEncodingChanges
	assumeMinServerVersion autosave binaryTransfer binaryTransferDisable binaryTransferEnable
	cancelSignalTimeout charSet classLoaderStrategy cleanupSavepoints compatible connectExecutor
	connectExecutorArg convertBooleanToNumeric databaseMetadataCacheFields
	databaseMetadataCacheFieldsMiB defaultRowFetchSize disableColumnSanitiser escapeSyntaxCallMode
	flushCacheOnDdl groupStartupParameters gsslib gssResponseTimeout gssUseDefaultCreds
	hideUnprivilegedObjects hostRecheckSeconds jaasApplicationName jaasLogin kerberosServerName
	loadBalanceHosts localSocketAddress loggerFile loggerLevel loglevel logServerErrorDetail
	logUnclosedConnections maxResultBuffer maxSendBufferSize pemKeyAlgorithm preferQueryMode
	preparedStatementCacheQueries preparedStatementCacheSizeMiB prepareThreshold protocolVersion
	queryTimeout quoteReturningIdentifiers readOnlyMode receiveBufferSize reWriteBatchedInserts
	reWriteBatchedInsertsSize scramMaxIterations sendBufferSize socketFactoryArg socketTimeout
	sslfactoryarg sslNegotiation sslResponseTimeout sspiServiceClass stringtype tcpKeepAlive
	tcpNoDelay unknownLength useSpnego xmlFactoryFactory

	allowMultiQueries allowPublicKeyRetrieval autoReconnect characterEncoding
	createDatabaseIfNotExist requireSSL rewriteBatchedStatements serverTimezone useSSL useUnicode
	verifyServerCertificate zeroDateTimeBehavior`

const (
	useTLS      = "use sslmode=verify-full with sslrootcert instead"
	usePrimary  = "the sink needs an ordinary connection to the primary"
	usePlainKey = "give sslkey an unencrypted key instead"
)

// restrictedParameters lists the parameters of which only some values can be honoured.
var restrictedParameters = map[string]struct{ values, remedy string }{
	"authenticationPluginClassName": {"", "set connection.password instead"},
	"channelBinding":                {"prefer disable", useTLS},
	"gssEncMode":                    {"allow prefer disable", useTLS},
	"readOnly":                      {"false", usePrimary},
	"replication":                   {"false", usePrimary},
	"requireAuth":                   {"", useTLS},
	"service":                       {"", "put the service's settings in the URL"},
	"socketFactory":                 {"", "connect through a TCP proxy instead"},
	"sslfactory":                    {nonValidating + " org.postgresql.ssl.LibPQFactory", useTLS},
	"sslhostnameverifier":           {"", useTLS},
	"sslpassword":                   {"", usePlainKey},
	"sslpasswordcallback":           {"", usePlainKey},
	"targetServerType":              {"any primary master preferPrimary", usePrimary},
	"target_session_attrs":          {"any primary read-write", usePrimary},
}

// checkParameters checks that the parameters in query can be ignored. raw is the whole query
// string.
func checkParameters(query url.Values, raw string) error {
	beforePassword, _, _ := strings.Cut("&"+raw, "password=")
	for _, name := range slices.Sorted(maps.Keys(query)) {
		rule, known := restrictedParameters[name]
		switch value := query.Get(name); {
		case hasWord(ignoredParameters, name), known && (value == "" || hasWord(rule.values, value)):
		case known:
			return fmt.Errorf("unsupported value of the parameter %s; %s", name, rule.remedy)
		case strings.Contains(beforePassword, "&"+name+"="):
			return fmt.Errorf("unsupported parameter %.40q; pgJDBC has none with that spelling", name)
		default: // the name may be part of a password with an unescaped &
			return fmt.Errorf("unsupported parameter; %w", errURL)
		}
	}
	return nil
}

func hasWord(words, word string) bool {
	return slices.ContainsFunc(strings.Fields(words),
		func(w string) bool { return strings.EqualFold(w, word) })
}
