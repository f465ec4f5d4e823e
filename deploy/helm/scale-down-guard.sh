# Fails if going from $INSTALLED brokers (empty if unknown) to $WANTED removes a voter or a replica.
# It uses only shell builtins and commands of release 0.6, because image.tag may select that release.
installed=${INSTALLED:-0}
tab=$(printf '\t')

reject() {
  printf '%s\n' "Cannot scale down to replicas=$WANTED: $1"
  if [ -n "$CANCEL_ROLLBACK" ]; then
    echo "Before any other Helm command, cancel this rollback, which stays pending:"
    echo "  $CANCEL_ROLLBACK"
  fi
  printf '%s\n' "$2" "No pod was changed. To skip this check, run helm with --no-hooks."
  exit 1
}

unavailable() {
  reject "the cluster is unreachable or has no quorum, so its replicas are unknown." \
    "Upgrade with replicas=$installed first, and scale down once the cluster is running."
}

pod_ids() {
  while read -r id host rest; do
    case $host in $POD_HOSTS) echo "$id" ;; esac
  done
}

voter_ids() {
  while read -r id role rest; do
    if [ "$role" != observer ]; then echo "$id"; fi
  done
}

# Prints the fifth column. read cannot split the row, because it would skip an empty leader.
replica_ids() {
  while read -r row; do
    row=${row#*"$tab"*"$tab"*"$tab"*"$tab"}
    printf '%s,' "${row%%"$tab"*}"
  done
}

# kubectl scale may have added brokers.
for id in $(odradek cluster describe | pod_ids); do
  if [ "$id" -ge "$installed" ]; then installed=$((id + 1)); fi
done
if [ "$WANTED" -ge "$installed" ]; then
  echo "No broker is known to be removed."
  exit 0
fi

quorum=$(odradek voters describe) || unavailable
for id in $(echo "$quorum" | voter_ids); do
  if [ "$id" -ge "$WANTED" ] && [ "$id" -lt "$installed" ]; then
    reject "node $id is a voter of the controller quorum." \
      "The voters are fixed at installation. Keep their pods, or stop all pods with replicas=0."
  fi
done

partitions=$(odradek leaders describe) || unavailable
hosting=,$(echo "$partitions" | replica_ids)
last=$((installed - 1))
fewer=
if [ "$last" -lt 3 ]; then fewer=" --allow-fewer-replicas"; fi
id=$last
while [ "$id" -ge "$WANTED" ]; do
  case $hosting in *,"$id",*)
    reject "broker $id still hosts partitions." "Remove one broker at a time:
  1. $IN_POD odradek cluster drain $last --execute$fewer
  2. Upgrade with replicas=$last.
  3. $IN_POD odradek cluster remove $last" ;;
  esac
  id=$((id - 1))
done
echo "The brokers to be removed are drained."
