using System.Globalization;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Spaces;

/// <summary>A replica's files, in <c>spaces/NAME.GROUP.MEMBER</c> of the node's folder. Its log is in the node's journal.</summary>
internal sealed record ReplicaFolder(string Path)
{
    private const string DeletedSuffix = ".deleted";

    public ulong MemberId => ulong.Parse(Name.Split('.')[2], NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    public string PersistenceId => $"space.{Name.Replace(DeletedSuffix, "", StringComparison.Ordinal)}";

    public bool Exists => Directory.Exists(Path);

    /// <summary>Whether the replica slept when it last stopped. One that did not may have work, and starts with its node.</summary>
    public bool IsAsleep
    {
        get => File.Exists(SleepMark);
        set
        {
            if (value)
            {
                File.WriteAllBytes(SleepMark, []);
            }
            else if (IsAsleep)
            {
                File.Delete(SleepMark);
            }
        }
    }

    private string Name => System.IO.Path.GetFileName(Path);

    private string SleepMark => System.IO.Path.Combine(Path, "asleep");

    public static ReplicaFolder Of(string nodeFolder, Space space, Replica replica) =>
        new(System.IO.Path.Combine(nodeFolder, "spaces", $"{space.Name}.{space.Layout.Group:x}.{replica.MemberId:x}"));

    /// <summary>Other folders there, such as an operator's copies, are left alone.</summary>
    public static List<ReplicaFolder> AllIn(string nodeFolder) =>
        System.IO.Path.Combine(nodeFolder, "spaces") is var all && Directory.Exists(all)
            ? [.. Directory.GetDirectories(all).Select(path => new ReplicaFolder(path)).Where(folder => folder.IsOfReplica())]
            : [];

    /// <summary>Renames the folder first, so that a half-deleted replica never starts. After a crash, the deletion is repeated.</summary>
    public async Task DeleteAsync(ActorSystem system)
    {
        var path = Path.EndsWith(DeletedSuffix, StringComparison.Ordinal) ? Path : Path + DeletedSuffix;
        if (path != Path)
        {
            Directory.Move(Path, path);
        }

        var erased = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        system.ActorOf(Props.Create<JournalEraser>(PersistenceId, erased));
        await erased.Task;
        Directory.Delete(path, recursive: true);
    }

    private bool IsOfReplica() => Name.Split('.') is [_, var group, var member, .. var rest] && rest is [] or ["deleted"]
        && $"{group}{member}".All(char.IsAsciiHexDigitLower);

    /// <summary>A journal keeps a persistence ID's last event, so a small one is written before the deletion.</summary>
    private sealed class JournalEraser(string persistenceId, TaskCompletionSource erased) : UntypedPersistentActor
    {
        public override string PersistenceId => persistenceId;

        public override Recovery Recovery => Recovery.None;

        protected override void OnRecover(object message)
        {
            if (message is RecoveryCompleted)
            {
                Persist(new JournalEvent.HardStateChanged(new HardState(Term.Zero, null)), _ => DeleteMessages(LastSequenceNr));
            }
        }

        protected override void OnCommand(object message)
        {
            _ = message is DeleteMessagesFailure failure ? erased.TrySetException(failure.Cause) : erased.TrySetResult();
            Context.Stop(Self);
        }

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Context.Stop(Self);

        protected override void PostStop()
        {
            erased.TrySetException(new IOException($"the journal could not delete the events of {persistenceId}"));
            base.PostStop();
        }
    }
}
