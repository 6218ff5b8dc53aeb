using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;
using Google.Protobuf;
using static ActorCluster.Sagas.Definitions.SagaFields;

namespace ActorCluster.Sagas.Definitions;

/// <summary>
/// An action or a compensation that changes keys, publishes an event, or both. It is in the same entry as the saga's move, so it happens
/// exactly once.
/// </summary>
internal sealed class SagaWrite
{
    private readonly List<Func<SagaStepContext, Compare>> _conditions = [];
    private readonly List<Func<SagaStepContext, RequestOp>> _changes = [];
    private readonly List<string> _keys = [];
    private readonly Func<SagaStepContext, Operation>? _publish;

    /// <exception cref="FormatException">It is no such action.</exception>
    public SagaWrite(JsonNode node, string place)
    {
        var write = Object(node, place, ["keys", "publish"]);
        _publish = write.ContainsKey("publish") ? ReadPublish(write["publish"], $"{place}.publish") : null;
        if (!write.ContainsKey("keys"))
        {
            return;
        }

        var keys = Object(write["keys"], $"{place}.keys", ["if", "put", "delete"]);
        _conditions.AddRange(Each("if", ReadCondition));
        _changes.AddRange([.. Each("put", ReadPut), .. Each("delete", ReadDelete)]);
        if (!HasKeys)
        {
            throw new FormatException($"{place}.keys: give if, put or delete");
        }

        IEnumerable<T> Each<T>(string name, Func<JsonNode?, string, T> read) =>
            keys[name] is null ? [] : Items(keys[name], $"{place}.keys.{name}", "key").Select(each => read(each.Item, each.Place));
    }

    /// <summary>The first of its operations is a transaction.</summary>
    public bool HasKeys => _conditions.Count + _changes.Count > 0;

    /// <summary>Why an input gives one of its keys no name; null if all have one.</summary>
    public string? ProblemWith(string? input) =>
        _keys.Select(key => SagaTemplate.KeyProblem(key, input)).FirstOrDefault(problem => problem is not null);

    /// <exception cref="SagaStepFailedException">A value is missing.</exception>
    public IReadOnlyList<Operation> Fill(SagaStepContext context)
    {
        List<Operation> operations = [];
        if (HasKeys)
        {
            var txn = new TxnRequest();
            txn.Compare.Add(_conditions.Select(condition => condition(context)));
            txn.Success.Add(_changes.Select(change => change(context)));
            operations.Add(new Operation { Txn = txn });
        }

        if (_publish is not null)
        {
            operations.Add(_publish(context));
        }

        return operations;
    }

    private Func<SagaStepContext, Compare> ReadCondition(JsonNode? node, string place)
    {
        var fields = Object(node, place, ["key", "exists", "equals"]);
        var key = ReadKey(fields, place);
        if (fields.Count != 2)
        {
            throw new FormatException($"{place}: give either 'exists' or 'equals'");
        }

        if (fields.TryGetPropertyValue("equals", out var value))
        {
            return context => new() { Key = Key(key, context), Target = Compare.Types.CompareTarget.Value, Value = Value(value, context) };
        }

        var result = Flag(fields, "exists", place) ? Compare.Types.CompareResult.Greater : Compare.Types.CompareResult.Equal;
        return context => new() { Key = Key(key, context), Target = Compare.Types.CompareTarget.Version, Result = result, Version = 0 };
    }

    private Func<SagaStepContext, RequestOp> ReadPut(JsonNode? node, string place)
    {
        var fields = Object(node, place, ["key", "value"]);
        var key = ReadKey(fields, place);
        return fields.TryGetPropertyValue("value", out var value)
            ? context => new() { RequestPut = new PutRequest { Key = Key(key, context), Value = Value(value, context) } }
            : throw new FormatException($"{place}: 'value' is needed");
    }

    private Func<SagaStepContext, RequestOp> ReadDelete(JsonNode? node, string place)
    {
        var key = ReadKey(Object(node, place, ["key"]), place);
        return context => new() { RequestDeleteRange = new DeleteRangeRequest { Key = Key(key, context) } };
    }

    private string ReadKey(JsonObject fields, string place)
    {
        _keys.Add(Text(fields, "key", place));
        return _keys[^1];
    }

    private static Func<SagaStepContext, Operation> ReadPublish(JsonNode? node, string place)
    {
        var fields = Object(node, place, ["topic", "type", "key", "data"]);
        var (topic, type, key) = (Text(fields, "topic", place), OptionalText(fields, "type", place), OptionalText(fields, "key", place));
        if (Core.Names.Check("topic", topic) is { } rejection)
        {
            throw new FormatException($"{place}: {rejection.Message}");
        }

        return context => SagaCommands.Publish(
            topic,
            SagaTemplate.FillText(type ?? "", context),
            key is null ? context.SagaId : SagaTemplate.FillText(key, context),
            fields["data"] is { } data ? JsonText.Of(SagaTemplate.FillJson(data, context)) : "{}",
            context.Trace);
    }

    private static ByteString Key(string template, SagaStepContext context) =>
        ByteString.CopyFromUtf8(SagaTemplate.FillKey(template, context));

    /// <summary>A text as it is; any other value as JSON.</summary>
    private static ByteString Value(JsonNode? template, SagaStepContext context)
    {
        var value = SagaTemplate.FillJson(template, context);
        return ByteString.CopyFromUtf8(value?.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : JsonText.Of(value));
    }
}
