using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire.Commits;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Routing;

/// <summary>
/// The JSON schemas of records and protobuf messages. Each gets a name, so that a generated client has one class for it; the exporter of
/// .NET writes nested types out in place.
/// </summary>
internal sealed class OpenApiSchemas
{
    private const string Place = "#/components/schemas/";

    private static readonly Dictionary<Type, (string Type, string? Format)> Scalars = new()
    {
        [typeof(string)] = ("string", null),
        [typeof(bool)] = ("boolean", null),
        [typeof(int)] = ("integer", "int32"),
        [typeof(long)] = ("integer", "int64"),
        [typeof(double)] = ("number", "double"),
        [typeof(DateTimeOffset)] = ("string", "date-time"),
        [typeof(byte[])] = ("string", "binary"),
    };

    public SortedDictionary<string, JsonNode> ByName { get; } = new(StringComparer.Ordinal);

    public static JsonObject ObjectOf(IEnumerable<(string Name, JsonObject Schema)> fields) => new()
    {
        ["type"] = "object",
        ["properties"] = new JsonObject(fields.Select(each => KeyValuePair.Create(each.Name, (JsonNode?)each.Schema))),
    };

    public static JsonObject EnumOf(IEnumerable<string> words) =>
        new() { ["type"] = "string", ["enum"] = JsonSerializer.SerializeToNode(words) };

    public JsonObject Of(Type type) => type switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } inner => Of(inner),
        _ when Scalars.TryGetValue(type, out var scalar) => Scalar(scalar.Type, scalar.Format),
        _ when type.GetCustomAttribute<DescribedAsAttribute>() is { } described => Of(described.Shape),
        _ when type == typeof(RouteShapes.SagaDefinition) => Named(type.Name, () => SagaDefinition(type.Name)),
        _ when type == typeof(CommitRequest) => OfCommit(CommitRequest.Descriptor),
        _ when type.IsAssignableTo(typeof(IMessage)) => Of(((IMessage)Activator.CreateInstance(type)!).Descriptor, isGateway: false),
        { IsGenericType: true } when type.GetGenericTypeDefinition() == typeof(RouteShapes.Either<,>) =>
            AnyOf([.. type.GenericTypeArguments.Select(Of)]),
        _ => JsonSerializerOptions.Web.GetTypeInfo(type) switch
        {
            { Kind: JsonTypeInfoKind.Object } record => Named(type.Name, () => RecordOf(record)),
            { Kind: JsonTypeInfoKind.Enumerable } list => ListOf(Of(list.ElementType!)),
            { Kind: JsonTypeInfoKind.Dictionary } map => MapOf(Of(map.ElementType!)),
            _ => [],
        },
    };

    /// <summary>A record as a response with one more field. That is optional, because the same record can stand in a list.</summary>
    public JsonObject With(Type type, string field, Type fieldType)
    {
        var schema = Of(type);
        foreach (var record in type.IsGenericType ? type.GenericTypeArguments : [type])
        {
            ByName[record.Name]["properties"]![field] = Of(fieldType);
        }

        return schema;
    }

    /// <summary>A message in protobuf's JSON form. etcd's gateway writes <c>prev_kv</c> where a command has <c>prevKv</c>.</summary>
    public JsonObject Of(MessageDescriptor message, bool isGateway) => Named(
        isGateway ? message.FullName : $"command.{message.FullName}",
        () => ObjectOf(message.Fields.InDeclarationOrder().Select(each => (isGateway ? each.Name : each.JsonName, Of(each, isGateway)))));

    private static JsonObject Scalar(string type, string? format = null) =>
        format is null ? new() { ["type"] = type } : new() { ["type"] = type, ["format"] = format };

    private static JsonObject ListOf(JsonObject item) => new() { ["type"] = "array", ["items"] = item };

    private static JsonObject MapOf(JsonObject value) => new() { ["type"] = "object", ["additionalProperties"] = value };

    private static JsonObject AnyOf(params JsonNode[] schemas) => new() { ["anyOf"] = new JsonArray(schemas) };

    private static JsonObject OrNull(JsonObject schema)
    {
        if (schema["type"] is not { } type)
        {
            return schema.Count == 0 ? schema : AnyOf(schema, Scalar("null"));
        }

        schema["type"] = new JsonArray(type.DeepClone(), "null");
        return schema;
    }

    private JsonObject Named(string name, Func<JsonObject> describe)
    {
        // The name is taken first: a transaction contains transactions.
        if (ByName.TryAdd(name, new JsonObject()))
        {
            ByName[name] = describe();
        }

        return new() { ["$ref"] = Place + name };
    }

    private JsonObject RecordOf(JsonTypeInfo record)
    {
        var fields = record.Properties.Where(each => each is { Get: not null, IsExtensionData: false }).ToList();
        var schema = ObjectOf(
            fields.Select(each => (each.Name, each.IsGetNullable ? OrNull(Of(each.PropertyType)) : Of(each.PropertyType))));
        var required = fields.Where(each => each.AssociatedParameter is { HasDefaultValue: false, IsMemberInitializer: false });
        schema["required"] = JsonSerializer.SerializeToNode(required.Select(each => each.Name));
        if (record.Properties.Any(each => each.IsExtensionData))
        {
            schema["additionalProperties"] = new JsonObject();
        }

        return schema;
    }

    private JsonObject Of(FieldDescriptor field, bool isGateway)
    {
        if (field.IsMap)
        {
            return MapOf(Of(field.MessageType.FindFieldByName("value"), isGateway));
        }

        var one = field.FieldType switch
        {
            FieldType.Message => Of(field.MessageType, isGateway),
            FieldType.Enum => EnumOf(field.EnumType.Values.Select(value => value.Name)),
            FieldType.String => Scalar("string"),
            FieldType.Bytes => Scalar("string", "byte"),
            FieldType.Bool => Scalar("boolean"),
            FieldType.Double or FieldType.Float => Scalar("number"),
            FieldType.Int64 or FieldType.SInt64 or FieldType.SFixed64 => Scalar("string", "int64"),
            FieldType.UInt64 or FieldType.Fixed64 => Scalar("string", "uint64"),
            _ => Scalar("integer", "int64"),
        };
        return field.IsRepeated ? ListOf(one) : one;
    }

    /// <summary>A message in the form of <see cref="CommitJson"/>.</summary>
    private JsonObject OfCommit(MessageDescriptor message) => message == Client.Wire.Topics.PublishRequest.Descriptor
        ? Of(typeof(Client.Messages.BatchBody))
        : Named($"commit.{message.Name}", () =>
        {
            var fields = CommitJson.FieldsOf(message);
            var required = fields.Where(each => each is { Form: JsonForm.Required, Base64Name: null }).ToList();
            var inBase64 = fields.Select(each => each.Base64Name).OfType<string>().Select(name => (name, OrNull(Scalar("string"))));
            var schema = ObjectOf(
                fields.Select(each => (each.Name, required.Contains(each) ? Of(each) : OrNull(Of(each)))).Concat(inBase64));
            schema["required"] = JsonSerializer.SerializeToNode(required.Select(each => each.Name));
            return schema;
        });

    private JsonObject Of(JsonField field)
    {
        var one = field switch
        {
            { Item: { } item } => OfCommit(item),
            { Form: JsonForm.Embedded } or { Name: "value" } => [],
            { Field.FieldType: FieldType.Bool } => Scalar("boolean"),
            { Field.FieldType: FieldType.String or FieldType.Bytes } => Scalar("string"),
            _ => Scalar("integer", field.Field.FieldType == FieldType.Int32 ? "int32" : "int64"),
        };
        return field.Field.IsRepeated ? ListOf(one) : one;
    }

    /// <summary>The schema that editors get. Its parts become schemas of the document, where generators look for them.</summary>
    private JsonObject SagaDefinition(string name)
    {
        using var file = new StreamReader(typeof(OpenApiSchemas).Assembly.GetManifestResourceStream("saga.schema.json")!);
        var text = file.ReadToEnd()
            .Replace("#/$defs/", $"{Place}{name}.", StringComparison.Ordinal)
            .Replace("\"#\"", $"\"{Place}{name}\"", StringComparison.Ordinal);
        var schema = JsonNode.Parse(text)!.AsObject();
        foreach (var (part, definition) in schema["$defs"]!.AsObject())
        {
            ByName[$"{name}.{part}"] = definition!;
        }

        schema.Remove("$defs");
        schema.Remove("$schema");
        return schema;
    }
}
