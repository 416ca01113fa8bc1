//go:build seaworthy

// The exported names of seaworthy/node with their types, for the compiler to check.

package api

import (
	"encoding/json"
	"io"
	"seaworthy/node"
	"time"
)

var _ node.ChangeType = node.AddLearner
var _ node.ChangeType = node.AddVoter
var _ node.Difference = node.AlwaysChecksQuorum
var _ node.Difference = node.AlwaysJoint
var _ node.Difference = node.AlwaysNoop
var _ node.Difference = node.AlwaysPreVotes

func _(it node.AppendEntries) {
	var _ uint64 = it.PrevLogIndex
	var _ uint64 = it.PrevLogTerm
	var _ uint64 = it.LeaderCommit
	var _ int = it.Entries
}

func _(it node.AppendEntriesResponse) {
	var _ bool = it.Success
	var _ uint64 = it.MatchIndex
	var _ uint64 = it.PrevLogIndex
	var _ uint64 = it.ConflictIndex
	var _ uint64 = it.ConflictTerm
}

func _(it node.Applied) {
	var _ uint64 = it.Index
}

var _ node.Feature = node.ApplyWindow
var _ node.Transition = node.Auto
var _ node.Feature = node.BatchDelay
var _ node.Timer = node.BatchTimer
var _ node.Convention = node.BlockingStorage
var _ node.Difference = node.Bootstraps
var _ node.Refusal = node.Busy
var _ node.Feature = node.BytesPerAppend
var _ node.Campaign
var _ node.Role = node.Candidate
var _ node.Feature = node.CatchUpKeep

func _(it node.Change) {
	var _ []node.NodeChange = it.Changes
	var _ node.Transition = it.Transition
}

var _ node.Refusal = node.ChangePending
var _ node.ChangeType
var _ node.Feature = node.CheckQuorum
var _ node.Feature = node.ClockGoesBack

func _(it node.Compact) {
	var _ uint64 = it.Keep
}

func _(it node.Configuration) {
	var _ []node.ID = it.Voters
	var _ []node.ID = it.Learners
	var _ []node.ID = it.Outgoing
	var _ []node.ID = it.LearnersNext
	var _ bool = it.AutoLeave
	var _ func(id node.ID) bool = it.Contains
	var _ func() bool = it.IsJoint
	var _ func(id node.ID) bool = it.IsVoter
}

var _ node.Feature = node.ConfigurationChanges
var _ node.Difference = node.ConfigurationOnApply
var _ node.Convention

func _(it node.Declaration) {
	var _ string = it.Name
	var _ string = it.Version
	var _ []node.Feature = it.Features
	var _ []node.Difference = it.Differences
	var _ []node.Convention = it.Conventions
	var _ bool = it.Pipelining
}

var _ node.Difference
var _ node.Feature = node.Drills

func _(it node.Durable) {
	var _ uint64 = it.Write
}

var _ node.Timer = node.ElectionTimer
var _ node.Feature = node.EntriesPerAppend

func _(it node.Entry) {
	var _ uint64 = it.Term
	var _ []byte = it.Command
	var _ *node.Configuration = it.Configuration
	var _ json.RawMessage = it.Fields
}

var _ node.Event
var _ node.Transition = node.Explicit
var _ node.Feature = node.ExplicitJoint
var _ node.Facts
var _ node.Feature
var _ node.Feature = node.FlowControl
var _ node.Role = node.Follower
var _ node.Feature = node.FollowerReads
var _ node.ForgetLeader
var _ node.Feature = node.ForgetsLeader

func _(it node.Forward) {
	var _ int = it.Bytes
}

var _ node.Feature = node.ForwardProposals
var _ node.Convention = node.FoundingEntry

func _(it node.HandOver) {
	var _ []node.ID = it.Among
}

var _ node.Feature = node.HandsOver

func _(it node.HardState) {
	var _ uint64 = it.Term
	var _ node.ID = it.Vote
}

var _ node.Timer = node.HeartbeatTimer

func _(it node.Host) {
	var _ func(index uint64, term uint64) = it.Accept
	var _ func(index uint64, entry node.Entry) = it.Apply
	var _ func(timer node.Timer) = it.CancelTimer
	var _ func(to node.ID) = it.Forward
	var _ func(snapshot *node.Snapshot) = it.Install
	var _ func() time.Duration = it.Now
	var _ func(write node.Write) uint64 = it.Persist
	var _ func(timer node.Timer) = it.RearmTimer
	var _ func(why node.Refusal) = it.Refuse
	var _ func(command []byte, why node.Refusal) = it.RefuseProposal
	var _ func(read uint64) = it.RefuseRead
	var _ func(first uint64, entries []node.Entry) = it.ReportAppended
	var _ func(index uint64) = it.ReportCommitted
	var _ func(index uint64, configuration *node.Configuration) = it.ReportConfiguration
	var _ func(role node.Role, term uint64) = it.ReportRole
	var _ func(term uint64) = it.ReportTerm
	var _ func(first uint64) = it.ReportTruncated
	var _ func(term uint64, candidate node.ID) = it.ReportVote
	var _ func() = it.RequestSnapshot
	var _ func(to node.ID, message node.Message) = it.Send
	var _ func(read uint64, index uint64) = it.ServeRead
	var _ func(timer node.Timer, shortest time.Duration, longest time.Duration) = it.SetTimer
}

var _ node.ID
var _ node.Convention = node.IDsFromOne
var _ node.Transition = node.Implicit
var _ node.Feature = node.InFlightBytes
var _ node.Feature = node.InFlightMessages
var _ node.Difference = node.InheritedCommitIndex

func _(it node.InstallSnapshot) {
	var _ uint64 = it.LastIncludedIndex
	var _ uint64 = it.Offset
	var _ int = it.Bytes
	var _ bool = it.Done
}

func _(it node.InstallSnapshotResponse) {
	var _ uint64 = it.LastIncludedIndex
	var _ bool = it.Installed
	var _ uint64 = it.Received
}

var _ node.Refusal = node.Joint
var _ node.Feature = node.JointConsensus
var _ node.Convention = node.LateAnswers
var _ node.Difference = node.LateSends
var _ node.Feature = node.LeadAfterRemoval
var _ node.Role = node.Leader
var _ node.Feature = node.Learners
var _ node.Feature = node.LeaseReads
var _ func(declaration node.Declaration, start node.StartFunc) = node.Main

func _(it node.Message) {
	var _ uint64 = it.Term
	var _ node.Facts = it.Facts
	var _ []byte = it.Body
}

var _ node.Refusal = node.NoCommitInTerm
var _ node.Refusal = node.NoSnapshot
var _ node.Refusal = node.NoVoters

func _(it node.Node) {
	it = (interface {
		Handle(event node.Event)
		Leader() node.ID
	})(it)
}

func _(it node.NodeChange) {
	var _ node.ChangeType = it.Type
	var _ node.ID = it.Node
}

var _ node.ID = node.None
var _ func(target node.ID) node.Refusal = node.NotAMember
var _ func(target node.ID) node.Refusal = node.NotAVoter
var _ node.Refusal = node.NotJoint
var _ func(leader node.ID) node.Refusal = node.NotLeader
var _ node.Feature = node.Operations
var _ node.Feature = node.OptionalNoop

func _(it node.Options) {
	var _ time.Duration = it.Heartbeat
	var _ [2]time.Duration = it.ElectionTimeout
	var _ time.Duration = it.Tick
	var _ int = it.HeartbeatTicks
	var _ int = it.ElectionTicks
	var _ bool = it.NoopOnElection
	var _ bool = it.PreVote
	var _ bool = it.CheckQuorum
	var _ int64 = it.Priority
	var _ bool = it.ForwardProposals
	var _ bool = it.StepDownOnRemoval
	var _ bool = it.LeaseReads
	var _ uint64 = it.ClockDriftMaxPPM
	var _ time.Duration = it.BatchDelay
	var _ uint64 = it.ApplyWindow
	var _ uint64 = it.SnapshotKeep
	var _ uint64 = it.CatchUpKeep
	var _ uint64 = it.SnapshotChunkBytes
	var _ uint64 = it.EntriesPerAppendMax
	var _ uint64 = it.BytesPerAppendMax
	var _ uint64 = it.InFlightMessagesMax
	var _ uint64 = it.InFlightBytesMax
	var _ uint64 = it.UncommittedBytesMax
	var _ uint64 = it.UnappliedEntriesMax
}

var _ node.Convention = node.OrderedTransport

func _(it node.Other) {
	var _ string = it.Kind
}

var _ node.Difference = node.PanicsAfterDataLoss
var _ node.Difference = node.PausesWithoutQuorum
var _ node.Role = node.PreCandidate

func _(it node.PreVote) {
	var _ uint64 = it.LastLogIndex
	var _ uint64 = it.LastLogTerm
}

func _(it node.PreVoteResponse) {
	var _ bool = it.VoteGranted
}

var _ node.Feature = node.PreVotes
var _ node.Feature = node.Priority

func _(it node.Propose) {
	var _ []byte = it.Command
}

func _(it node.Read) {
	var _ uint64 = it.ID
	var _ bool = it.Lease
}

func _(it node.ReadIndex) {
	var _ uint64 = it.Read
}

func _(it node.ReadIndexResponse) {
	var _ uint64 = it.Read
	var _ *uint64 = it.Index
}

var _ node.Feature = node.Reads

func _(it node.Received) {
	var _ node.ID = it.From
	var _ uint64 = it.Term
	var _ []byte = it.Body
}

func _(it node.Reconnected) {
	var _ node.ID = it.Node
}

var _ node.Feature = node.Refills
var _ node.Refusal
var _ node.ChangeType = node.Remove
var _ node.Feature = node.ReportUnreachable

func _(it node.RequestVote) {
	var _ uint64 = it.LastLogIndex
	var _ uint64 = it.LastLogTerm
	var _ bool = it.Transfer
}

func _(it node.RequestVoteResponse) {
	var _ bool = it.VoteGranted
}

var _ node.Role

func _(it node.SendSnapshot) {
	var _ node.ID = it.To
}

var _ node.Feature = node.SendsSnapshot
var _ func(in io.Reader, out io.Writer, declaration node.Declaration, start node.StartFunc) error = node.Serve
var _ node.Feature = node.SetTerm
var _ node.Difference = node.SlowStart

func _(it node.Snapshot) {
	var _ uint64 = it.Index
	var _ uint64 = it.Term
	var _ *node.Configuration = it.Configuration
	var _ []byte = it.Data
}

var _ node.Feature = node.SnapshotChunks

func _(it node.SnapshotTaken) {
	var _ uint64 = it.Index
	var _ []byte = it.Data
}

var _ node.Feature = node.Snapshots

func _(it node.Start) {
	var _ node.ID = it.ID
	var _ *node.Configuration = it.Configuration
	var _ node.Options = it.Options
	var _ uint64 = it.Seed
	var _ uint64 = it.Term
	var _ node.ID = it.Vote
	var _ *node.Snapshot = it.Snapshot
	var _ []node.Entry = it.Entries
	var _ uint64 = it.BaseIndex
	var _ uint64 = it.BaseTerm
	var _ json.RawMessage = it.Metadata
}

var _ node.StartFunc
var _ node.Difference = node.StickyLeader
var _ node.Tick
var _ node.Convention = node.Ticks
var _ node.TimeoutNow
var _ node.Timer
var _ node.Refusal = node.TooManyMembers
var _ node.Refusal = node.TooMuchUnapplied
var _ node.Refusal = node.TooMuchUncommitted

func _(it node.Transfer) {
	var _ node.ID = it.To
}

var _ node.Refusal = node.Transferring
var _ node.Feature = node.Transfers
var _ node.Transition
var _ node.Feature = node.UnappliedEntries
var _ node.Feature = node.UncommittedBytes

func _(it node.Unreachable) {
	var _ node.ID = it.Node
}

func _(it node.Write) {
	var _ *node.HardState = it.Hard
	var _ *node.Snapshot = it.Snapshot
	var _ uint64 = it.First
	var _ []node.Entry = it.Entries
	var _ uint64 = it.Compact
	var _ any = it.Metadata
}
