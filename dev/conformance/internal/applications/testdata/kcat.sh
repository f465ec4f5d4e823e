# Usage: bash kcat.sh GROUP_PROTOCOL
#
# Produces to the topic "lines" for 15 seconds while a group of two reads it. The group must receive
# every line, and the topic must have each line once, in order per key.
set -euo pipefail
cd "$ODRADEK_SIM_DIR"
export LC_ALL=C

# Without -E, kcat exits when it has no connection.
kcat=(kcat -b "$ODRADEK_BOOTSTRAP" -E -K :)
group=(-G readers -u -X auto.offset.reset=earliest)
[ "$1" = classic ] || group+=(-X "group.protocol=$1") # older versions lack the setting

for member in 1 2; do
  "${kcat[@]}" "${group[@]}" lines >"member-$member" &
done
trap 'kill $(jobs -p)' EXIT

# kcat reads its input in blocks of 1 KiB, so shorter lines would be sent in bursts.
count=150
for n in $(seq $count); do
  printf 'k%d:%01024d\n' $((n % 7)) "$n"
  sleep 0.1
done | tee sent | "${kcat[@]}" -P -t lines -X enable.idempotence=true

by_key() { sort -s -t : -k 1,1; }
"${kcat[@]}" -C -t lines -e | by_key | cmp - <(by_key <sent)

until sort -u member-* | cmp -s - <(sort sent); do
  if ((SECONDS > 180)); then
    echo "the group's $(sort -u member-* | wc -l) distinct lines differ from the $count sent" >&2
    exit 1
  fi
  sleep 0.5
done
