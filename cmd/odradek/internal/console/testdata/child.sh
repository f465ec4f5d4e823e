#!/bin/sh
# Stands in for `odradek sim run`. The workload, its sixth argument, selects the behaviour.
begin() {
	echo "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none';" \
		"script-src 'sha256-a'; style-src 'sha256-b';\"><!-- navigation -->"
}
exec >&3
case $6 in
pass) begin; echo "$@"; export -p; echo '</html>' ;;
fail) begin; echo 'failed</html>'; exit 1 ;;
crash) begin; echo 'panic: <b>' >&2; exit 2 ;;
memory) echo 'fatal error: runtime: out of memory' >&2; exit 2 ;;
limited) until [ "$(ulimit -d)" = 1048576 ]; do :; done; begin; echo '</html>' ;;
no-policy) echo '</html>' ;;
flood) while :; do begin; done ;;
hang) exec /bin/sleep 3600 ;;
esac
