// What an application can do to avoid the findings about stale reads. To accept those would hide every other stale read.
//
// `--unguarded` turns it off. Each guard names its scenario in findings/.

package main

import "seaworthy/node"

// unsafeFeatures are not declared: lease_read_after_partition, lease_read_after_transfer and removed_leader_reads.
var unsafeFeatures = []node.Feature{node.LeaseReads, node.LeadAfterRemoval}

// mustNotRead returns whether the node leads as the only voter, and has no commit in its term (only_voter_reads_too_early).
func (s *server) mustNotRead() bool {
	c := s.storage.configuration
	return !*unguarded && s.leads() && len(c.Voters) == 1 && !c.IsJoint() && !s.hasCommittedInTerm()
}
