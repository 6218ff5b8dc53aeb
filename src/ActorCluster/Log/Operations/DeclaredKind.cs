using ActorCluster.Access;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using Google.Protobuf;

namespace ActorCluster.Operations;

/// <summary>Declares one kind of operation in the log. The store of the decoded operation's feature applies it.</summary>
/// <param name="number">Its <see cref="LogKind"/>.</param>
internal abstract class DeclaredKind(int number)
{
    public int Number => number;

    /// <summary>The first log format that has this kind.</summary>
    public int Format { get; } = LogFormat.ThatAdded(number);

    /// <summary>The content's schema; null if no .proto file has it.</summary>
    public virtual MessageParser? Parser => null;

    /// <param name="content">The operation's bytes.</param>
    /// <param name="isStrict">Whether to look for fields and enum values that this release does not know.</param>
    /// <param name="unknown">The first such part; null if none was found.</param>
    /// <exception cref="FormatException">The operation is incomplete or malformed.</exception>
    /// <exception cref="InvalidProtocolBufferException">The bytes are not protobuf.</exception>
    public abstract Operation Decode(ReadOnlyMemory<byte> content, bool isStrict, out string? unknown);

    /// <summary>Decides which limits refuse the operation.</summary>
    public abstract OperationCost CostOf(Operation operation);

    /// <exception cref="AccessRefusedException">The caller may not send the operation.</exception>
    public virtual ValueTask AuthorizeAsync(Caller caller, IMessage content)
    {
        caller.RequireRoot();
        return default;
    }
}

/// <summary>A kind whose content is a message of a .proto file.</summary>
internal sealed class ProtobufKind<TWire, TOperation>(
    int number, Func<TWire, TOperation> toCore, Func<TOperation, OperationCost> cost) : DeclaredKind(number)
    where TWire : IMessage<TWire>, new()
    where TOperation : Operation
{
    private readonly MessageParser<TWire> _parser = new(() => new TWire());
    private WireSchema? _schema;

    public delegate TOperation Decoder(ReadOnlyMemory<byte> content, out string? unknown);

    public override MessageParser Parser => _parser;

    /// <summary>Replaces the generated parser on a hot path.</summary>
    public Decoder? FastDecoder { get; init; }

    /// <summary>Names an unknown value in a field that is an enum for the rules, but a number in the schema.</summary>
    public Func<TOperation, string?>? UnknownValue { get; init; }

    /// <summary>Checks a caller's permissions. If null, only root may send the operation.</summary>
    public Func<Caller, TWire, ValueTask>? Permission { get; init; }

    public override Operation Decode(ReadOnlyMemory<byte> content, bool isStrict, out string? unknown)
    {
        if (FastDecoder is { } decode)
        {
            var decoded = decode(content, out var skipped);
            unknown = isStrict ? skipped : null;
            return decoded;
        }

        var wire = _parser.ParseFrom(content.Span);
        var operation = toCore(wire);
        unknown = isStrict ? (_schema ??= WireSchema.Of(wire.Descriptor)).FindUnknown(content) ?? UnknownValue?.Invoke(operation) : null;
        return operation;
    }

    public override OperationCost CostOf(Operation operation) => cost((TOperation)operation);

    public override ValueTask AuthorizeAsync(Caller caller, IMessage content) =>
        Permission?.Invoke(caller, (TWire)content) ?? base.AuthorizeAsync(caller, content);
}

/// <summary>A kind that only nodes write, with a codec of its own. The decoder must throw on anything that it does not know.</summary>
internal sealed class HandCodedKind<TOperation>(
    int number, Func<ReadOnlyMemory<byte>, TOperation> decode, Func<TOperation, OperationCost> cost)
    : DeclaredKind(number)
    where TOperation : Operation
{
    public override Operation Decode(ReadOnlyMemory<byte> content, bool isStrict, out string? unknown)
    {
        unknown = null;
        return decode(content);
    }

    public override OperationCost CostOf(Operation operation) => cost((TOperation)operation);
}

/// <summary>
/// A kind whose content stands for several operations. The reader of a command puts those in its place, so admission, the audit trail and
/// the rules treat them like any others.
/// </summary>
internal abstract class CompositeKind(int number) : DeclaredKind(number)
{
    /// <returns>At least one operation, each with a declaration that has this kind's number.</returns>
    /// <inheritdoc cref="DeclaredKind.Decode" path="/exception"/>
    public abstract List<(DeclaredKind Kind, Operation Value)> Split(ReadOnlyMemory<byte> content);

    public sealed override Operation Decode(ReadOnlyMemory<byte> content, bool isStrict, out string? unknown) =>
        throw new InvalidOperationException("a composite kind has several operations");

    public sealed override OperationCost CostOf(Operation operation) => throw new InvalidOperationException("each part has its own cost");
}
