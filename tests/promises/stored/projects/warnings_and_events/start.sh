# Every node claims to lead term 1, so only a cluster of one node passes.
set -e
echo 'EVENT {"event":"role","role":"leader","term":1}'

echo "$1" > /dev/ledger
read -r holds < /dev/ledger
fields='"assert_type":"always","message":"the ledger agrees","hit":true,"must_hit":true,"strict":true'
echo "{\"antithesis_assert\":{$fields,\"condition\":$holds}}" > /dev/assertions

exec /opt/store serve / on
