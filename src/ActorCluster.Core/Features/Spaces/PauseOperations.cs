using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>In the default log, pauses or resumes a space, or for null the cluster. It ignores a space that does not exist.</summary>
internal sealed record SetPause(string? Space, bool IsPaused) : RuleOperation
{
    public static SetPause Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var isPaused = reader.Flag();
        var operation = new SetPause(reader.Text() is { Length: > 0 } space ? space : null, isPaused);
        return reader.IsAtEnd ? operation : throw new FormatException("a pause has an unknown part");
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Flag(IsPaused);
        writer.Text(Space ?? "");
        return writer.Written;
    }

    /// <summary>A check cannot require the space, because a restore creates it in the same command.</summary>
    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        if (Space is null or Spaces.Space.Default || SpaceTable.Find(context.Store, Space) is not null)
        {
            context.Open<PauseTable>().Set(Space, IsPaused);
        }

        return new PauseChanged();
    }
}

/// <summary>In a named space's log, repeats what the default log says of that space.</summary>
internal sealed record CopyPause(bool IsPaused) : RuleOperation
{
    public static CopyPause Decode(ReadOnlyMemory<byte> bytes) =>
        bytes.Span is [0 or 1] ? new(bytes.Span[0] == 1) : throw new FormatException("a pause has an unknown part");

    public byte[] Encode() => [IsPaused ? (byte)1 : (byte)0];

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        context.Open<PauseTable>().SetOwnLog(IsPaused);
        return new PauseChanged();
    }
}

/// <summary>Also published whenever a replica's work may have to stop or to begin.</summary>
internal sealed record PauseChanged : LocalResult;
