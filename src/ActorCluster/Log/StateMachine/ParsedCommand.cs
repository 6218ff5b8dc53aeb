using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Requests;
using Google.Protobuf;

namespace ActorCluster.StateMachine;

/// <summary>
/// A command on its way to the log, decoded once for all admission checks. This node knows every field and value in its bytes, so a client
/// cannot write an entry that stops a node of this release, or to which a later release gives another meaning.
/// </summary>
internal sealed class ParsedCommand : IAdmittedCommand
{
    private readonly OperationCatalog _catalog;
    private readonly long _atUnixMs;
    private readonly string? _unknown;
    private Throttling? _throttling;

    private ParsedCommand(OperationCatalog catalog, ReadOnlyMemory<byte> bytes)
    {
        _catalog = catalog;
        var reader = new CommandReader(catalog, bytes, isStrict: true);
        var first = reader.First();
        List<ParsedOperation>? all = null;
        Format = first.Kind.Format;
        while (reader.Next(out var next))
        {
            (all ??= [first]).Add(next);
            Format = Math.Max(Format, next.Kind.Format);
        }

        Operations = all?.ToArray() ?? [first];
        (Bytes, _atUnixMs, _unknown) = (bytes, reader.AtUnixMs, reader.Unknown);
    }

    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>At least one operation.</summary>
    public ParsedOperation[] Operations { get; }

    /// <summary>The lowest <see cref="LogFormat"/> that has all the operations.</summary>
    public int Format { get; }

    public bool IsThrottled => (_throttling ??= SumCosts().Throttling) == Throttling.Waits;

    /// <summary>One operation for each that the bytes have.</summary>
    private IEnumerable<ParsedOperation> Encoded => Operations.Where(each => !each.IsFurtherPart);

    /// <summary>Drops unknown fields, as protobuf clients expect. Refuses unknown kinds and enum values, and malformed bytes.</summary>
    public static bool TryParse(
        OperationCatalog catalog,
        ReadOnlyMemory<byte> bytes,
        [NotNullWhen(true)] out ParsedCommand? command,
        [NotNullWhen(false)] out Answer? refusal)
    {
        try
        {
            var parsed = new ParsedCommand(catalog, bytes);
            parsed = parsed._unknown is null ? parsed : parsed.Rewrite(each => (each.Kind.Number, KnownFieldsOf(each)));
            if (parsed._unknown is { } unknown)
            {
                (command, refusal) = (null, parsed.RefusalByKeyRules() ?? Failures.Invalid(unknown));
                return false;
            }

            (command, refusal) = (parsed, null);
            return true;
        }
        catch (Exception cause) when (CommandReader.IsMalformed(cause))
        {
            (command, refusal) = (null, Failures.Invalid(EntryCodec.NotACommand));
            return false;
        }
    }

    /// <summary>The limits of all operations together.</summary>
    public Limits FindLimits()
    {
        var (limits, throttling) = SumCosts();
        _throttling ??= throttling;
        return limits;
    }

    /// <summary>For a command that the node has built for running work.</summary>
    public void ExemptFromThrottling() => _throttling = Throttling.ExemptsCommand;

    /// <summary>An operation without a topic keeps its order among those of its kind, and a put among the puts of its key.</summary>
    public string[] FindSubjects() => Array.ConvertAll(Operations, operation => operation.Value is Put put
        ? $"key {Convert.ToHexString(put.Key.Span)}"
        : operation.Cost.Topic ?? $"kind {operation.Kind.Number}");

    /// <summary>
    /// Only operations on keys are reused, because their rules copy what they keep. Other rules keep slices, which must be the entry's.
    /// The bytes differ if the leader has corrected the command's time.
    /// </summary>
    public Core.Machine.Command? Reuse(ReadOnlySpan<byte> entry, Core.Machine.RequestName name) =>
        Operations is [{ Value: KvOperation only }] && entry.StartsWith(Bytes.Span) ? new(_atUnixMs, [only], name) : null;

    public bool Has(int kind)
    {
        foreach (var operation in Operations)
        {
            if (operation.Kind.Number == kind)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Gives operations other kinds, which must have the same schemas.</summary>
    public ParsedCommand WithKinds(Func<ParsedOperation, int> kindOf) => Rewrite(each => (kindOf(each), each.Content));

    public ParsedCommand Append(IHandCoded operation)
    {
        var content = new RecordWriter();
        operation.Write(content);
        var all = Encoded.Select(each => (each.Kind.Number, each.Content)).Append((operation.Kind, content.Written));
        return new(_catalog, CommandBytes.Join(_atUnixMs, all)) { _throttling = _throttling };
    }

    private static ReadOnlyMemory<byte> KnownFieldsOf(ParsedOperation operation) => operation.Kind.Parser is { } parser
        ? parser.WithDiscardUnknownFields(true).ParseFrom(operation.Content.Span).ToByteArray()
        : operation.Content;

    private (Limits Limits, Throttling Throttling) SumCosts()
    {
        var limits = Limits.Counts;
        var throttling = Throttling.None;
        foreach (var operation in Operations)
        {
            var cost = operation.Cost;
            limits |= cost.LimitsFor(operation.Content.Length);
            throttling = cost.Throttling > throttling ? cost.Throttling : throttling;
        }

        return (limits, throttling);
    }

    private ParsedCommand Rewrite(Func<ParsedOperation, (int, ReadOnlyMemory<byte>)> encode) =>
        new(_catalog, CommandBytes.Join(_atUnixMs, Encoded.Select(encode))) { _throttling = _throttling };

    /// <summary>Clients of etcd recognize errors, such as an invalid sort option, by their text.</summary>
    private Answer? RefusalByKeyRules() =>
        Operations[0].Value is Txn txn && KvRules.Check(txn with { MaxOperations = int.MaxValue }) is { } rejection
            ? new Answer { Failure = Failures.Of(rejection) }
            : null;
}
