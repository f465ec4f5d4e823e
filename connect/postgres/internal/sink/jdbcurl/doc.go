// Package jdbcurl parses the connection URLs of pgJDBC and libpq. Its errors never quote a part of
// the URL that may belong to a password.
package jdbcurl
