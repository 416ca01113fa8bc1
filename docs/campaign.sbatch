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

# With `exec`, Slurm's SIGTERM reaches the program, which saves the chunks in progress. `merge` writes the capsules.
exec seaworthy fuzz --seed "$seed" --runs "$runs" --max-fail 1000 --no-capsule --jobs "${SLURM_CPUS_PER_TASK:-1}" \
  --shard-index "$shard" --shard-count "$SLURM_ARRAY_TASK_COUNT" --results "campaign-$seed/$shard.ndjson" "$@"
