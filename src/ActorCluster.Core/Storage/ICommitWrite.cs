using ActorCluster.Core.Records;

namespace ActorCluster.Core.Storage;

/// <summary>
/// An operation that a commit can have beside its keys and events. If message IDs show that the commit was applied before, the operation is
/// skipped, and its check does not count.
/// </summary>
internal interface ICommitWrite
{
    /// <summary>False if the same record also serves outside commits, and this one does.</summary>
    bool IsInCommit => true;

    /// <summary>
    /// Writes what tells this write from another, so that a repeat is recognized. It begins with a byte that no other kind has, such as its
    /// field's number in commits.proto. Topics store a hash of it, so it must never change.
    /// </summary>
    void Describe(RecordWriter effects);
}
