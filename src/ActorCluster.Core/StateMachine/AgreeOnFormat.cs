using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Records that every member can apply a log format. Later entries follow that format's rules, and earlier ones keep their meaning.
/// Repeating the operation changes nothing.
/// </summary>
/// <param name="Format">The format's number.</param>
internal sealed record AgreeOnFormat(int Format) : Operation
{
    /// <summary>The first format that is recorded. Its rules compare repeated events, and let retention wait for read models.</summary>
    public const int CheckedOutcomes = LogFormat.CheckedOutcomes;
}

/// <summary>The result of <see cref="AgreeOnFormat"/>.</summary>
internal sealed record FormatAgreed : OperationResult;

/// <summary>Writes the agreed format into a snapshot. A release that lacks the format's rules refuses this block.</summary>
internal sealed class FormatCursor(int format) : RecordCursor([block => block.Number(format)])
{
    public override bool IsUnused { get; } = format == 0;

    /// <summary>The format of a serialized state; 0 if it has none. The rows follow that block, and are not read.</summary>
    public static int Find(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var block = blocks.FirstOrDefault(each => StateFormat.KindOf(each) >= StateFormat.Block.Format);
        if (block.IsEmpty || StateFormat.KindOf(block) != StateFormat.Block.Format)
        {
            return 0;
        }

        var reader = new CompactReader(block[StateFormat.BlockHeaderSize..]);
        return Read(ref reader);
    }

    public static int Read(ref CompactReader reader) => reader.Number() is var format && format <= LogFormat.Known
        ? (int)format
        : throw new FormatException($"the state follows log format {format}, which needs a later release");
}
