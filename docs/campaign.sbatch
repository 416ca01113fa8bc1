#!/bin/sh
# Runs a Seaworthy campaign as a Slurm job array, one shard in each task. The array must start at 0 and have no gaps.
#
#     sbatch --array=0-15 campaign.sbatch SEED RUNS [OPTIONS OF FUZZ]
#
#SBATCH --job-name=seaworthy
#SBATCH --cpus-per-task=1
#SBATCH --mem-per-cpu=1G
#SBATCH --time=04:00:00
#SBATCH --requeue
#SBATCH --output=seaworthy-%A_%a.log
#SBATCH --open-mode=append
set -eu
usage="usage: sbatch --array=0-15 campaign.sbatch SEED RUNS [OPTIONS OF FUZZ]"
seed=${1:?$usage} runs=${2:?$usage} shard=${SLURM_ARRAY_TASK_ID:?$usage}
shift 2
mkdir -p "campaign-$seed"

# Slurm sends SIGTERM to all processes of a task. The script waits while the program saves the chunks in progress.
trap : TERM
# `merge` writes the capsules.
code=0
seaworthy fuzz --seed "$seed" --runs "$runs" --max-fail 1000 --no-capsule --jobs "${SLURM_CPUS_PER_TASK:-1}" \
  --shard-index "$shard" --shard-count "$SLURM_ARRAY_TASK_COUNT" --results "campaign-$seed/$shard.ndjson" "$@" || code=$?

# The code 4 means that this shard has nothing left to run.
[ "$code" -eq 4 ] || exit "$code"
