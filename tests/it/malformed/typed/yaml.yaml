# A leader crashes.
name: leader_crashes
nodes: 3
steps:
  - crash: leader
