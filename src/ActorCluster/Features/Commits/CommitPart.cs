using System.Collections;
using ActorCluster.Access;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using Google.Protobuf.Reflection;
using Operation = ActorCluster.Core.Operation;

namespace ActorCluster.Commits;

/// <summary>The parts that share a limit on their number.</summary>
internal enum Tally
{
    /// <summary>Only the size of a command limits these.</summary>
    None,
    Conditions,
    Writes,
    Starts,
    Forgotten,
    Streams,
}

/// <summary>Declares one field of a <see cref="CommitRequest"/>, each of whose items is an operation.</summary>
/// <param name="number">The field's.</param>
/// <param name="tally">The limit that its items count toward.</param>
internal abstract class CommitPart(int number, Tally tally) : DeclaredKind(LogKind.Commit)
{
    public FieldDescriptor Field { get; } = CommitRequest.Descriptor.Fields[number];

    public Tally Tally => tally;

    /// <summary>Whether the commit of a workflow's step can have it.</summary>
    public bool IsOpenToSteps { get; init; } = true;

    public IList ItemsIn(CommitRequest request) => Field.Accessor.GetValue(request) switch
    {
        IList items => items,
        var only => Field.Accessor.HasValue(request) ? new[] { only } : Array.Empty<object>(),
    };

    /// <exception cref="Http.BadRequestException">The item is malformed.</exception>
    public abstract void CheckItem(object item);

    public abstract int WeightOf(object item);

    public abstract (string Name, int Bytes) PayloadOf(object item);

    /// <exception cref="AccessRefusedException">The caller may not send the item.</exception>
    public abstract ValueTask AuthorizeItemAsync(Caller caller, object item);

    /// <summary>Null for ordinary work, and for an operation of another part.</summary>
    public abstract AuditedChange? Describe(Operation operation);
}

/// <inheritdoc cref="CommitPart"/>
/// <typeparam name="TItem">The message of an item.</typeparam>
/// <typeparam name="TOperation">Its operation.</typeparam>
internal sealed class CommitPart<TItem, TOperation>(int number, Tally tally) : CommitPart(number, tally)
    where TOperation : Operation
{
    /// <summary>Every member calls it, for all time. So it depends on nothing but the bytes, and never becomes stricter.</summary>
    public required Func<ReadOnlyMemory<byte>, TOperation> Read { get; init; }

    /// <summary>Refuses a malformed item before it enters the log.</summary>
    public required Action<TItem> Check { get; init; }

    public required Func<Caller, TItem, ValueTask> Permission { get; init; }

    public required Func<TOperation, OperationCost> Cost { get; init; }

    /// <summary>Null for ordinary work.</summary>
    public required Func<TOperation, AuditedChange?>? Audit { get; init; }

    /// <summary>How often an item counts in its tally; null for once.</summary>
    public Func<TItem, int>? Weight { get; init; }

    /// <summary>What the item passes to a workflow, which limits its size; null for nothing.</summary>
    public Func<TItem, (string Name, int Bytes)>? Payload { get; init; }

    public override Operation Decode(ReadOnlyMemory<byte> content, bool isStrict, out string? unknown)
    {
        // A publish has a strict reader of its own, which need not pass over its events twice.
        var isRead = Field.FieldType != FieldType.Message || Field.FieldNumber == CommitRequest.PublishFieldNumber;
        unknown = isRead ? null : WireSchema.Of(Field.MessageType).FindUnknown(content);
        return Read(content);
    }

    public override OperationCost CostOf(Operation operation) => Cost((TOperation)operation);

    public override void CheckItem(object item) => Check((TItem)item);

    public override int WeightOf(object item) => Weight?.Invoke((TItem)item) ?? 1;

    public override (string Name, int Bytes) PayloadOf(object item) => Payload?.Invoke((TItem)item) ?? ("", 0);

    public override ValueTask AuthorizeItemAsync(Caller caller, object item) => Permission(caller, (TItem)item);

    public override AuditedChange? Describe(Operation operation) => operation is TOperation own ? Audit?.Invoke(own) : null;
}
