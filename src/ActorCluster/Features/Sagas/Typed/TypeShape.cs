using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Sagas.Typed;

/// <summary>
/// What JSON means to a type: the paths of its members, and the numbers of its enums. Sagas store it, for example as
/// <c>{"lines":1,"lines.price":1,"total":0,"plan":{"Basic":0,"Pro":1}}</c>, where 0 marks a member that is written but not read.
/// </summary>
internal sealed class TypeShape
{
    /// <summary>Types that refer to each other have very many paths. The shortest are kept.</summary>
    private const int MaxPaths = 1000;

    private readonly Dictionary<string, JsonNode> _members = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, Type> _enums = new(StringComparer.OrdinalIgnoreCase);
    private readonly JsonTypeInfo _root;

    public TypeShape(JsonTypeInfo root)
    {
        _root = root;
        Queue<(string Path, Type Type, JsonPropertyInfo? Member, Type[] Above)> open = new([("", root.Type, null, [])]);
        while (_members.Count < MaxPaths && open.TryDequeue(out var next))
        {
            var contract = ContractOf(next.Type);
            if (contract.Type.IsEnum)
            {
                AddEnum(next.Path, contract, next.Member);
            }
            else if (!next.Above.Contains(contract.Type) && next.Member?.CustomConverter is null)
            {
                Type[] above = [.. next.Above, contract.Type];
                if (ValueConverters.ElementOf(contract) is { } element)
                {
                    open.Enqueue((next.Path, element, null, above));
                }

                foreach (var member in MembersOf(contract))
                {
                    var (path, isRead) = (Below(next.Path, member.Name), TypeFields.IsRead(member));
                    _members.TryAdd(path, isRead ? 1 : 0);
                    if (isRead)
                    {
                        open.Enqueue((path, member.PropertyType, member, above));
                    }
                }
            }
        }

        Json = JsonSerializer.SerializeToElement(_members);
        ReadPaths = ReadPathsOf(Json);
    }

    public JsonElement Json { get; }

    public IReadOnlySet<string> ReadPaths { get; }

    public static HashSet<string> ReadPathsOf(JsonElement shape) => new(
        shape.EnumerateObject().Where(each => each.Value.GetRawText() != "0").Select(each => each.Name), StringComparer.OrdinalIgnoreCase);

    public bool Has(string path) => _members.ContainsKey(path);

    /// <summary>Names an enum whose numbers mean something else than in an earlier shape. A member that is only renamed does not.</summary>
    public string? RenumberedSince(JsonElement earlier) => (
        from member in earlier.EnumerateObject()
        where member.Value.ValueKind == JsonValueKind.Object && _enums.ContainsKey(member.Name)
        let type = _enums[member.Name]
        from old in member.Value.EnumerateObject()
        where Enum.IsDefined(type, old.Name) && NumberOf(type, old.Name) != old.Value.GetDecimal()
        select $"{type.Name}.{old.Name} in '{member.Name}' was {old.Value} and is now {NumberOf(type, old.Name)}").FirstOrDefault();

    /// <summary>The paths of the values in stored JSON, each with the member that takes it; null if the type has none.</summary>
    public IEnumerable<(string Path, bool IsNull, JsonPropertyInfo? Member)> ValuesIn(string json) =>
        json.Length == 0 ? [] : ValuesIn(JsonElement.Parse(json, new() { MaxDepth = JsonText.MaxDepth }), _root.Type, "");

    private static string Below(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    private static decimal NumberOf(Type type, string name) => Convert.ToDecimal(Enum.Parse(type, name), CultureInfo.InvariantCulture);

    private IEnumerable<(string, bool, JsonPropertyInfo?)> ValuesIn(JsonElement stored, Type type, string path)
    {
        var contract = ContractOf(type);
        return (stored.ValueKind, ValueConverters.ElementOf(contract)) switch
        {
            (JsonValueKind.Array, { } element) => stored.EnumerateArray().SelectMany(item => ValuesIn(item, element, path)),
            (JsonValueKind.Object, { } element) => stored.EnumerateObject().SelectMany(item => ValuesIn(item.Value, element, path)),
            (JsonValueKind.Object, null) when contract.Kind == JsonTypeInfoKind.Object => stored.EnumerateObject()
                .Where(each => !each.Name.StartsWith('$') && each.Name != contract.PolymorphismOptions?.TypeDiscriminatorPropertyName)
                .SelectMany(OfMember),
            _ => [],
        };

        IEnumerable<(string, bool, JsonPropertyInfo?)> OfMember(JsonProperty value)
        {
            var named = MembersOf(contract).Where(each => each.Name.Equals(value.Name, StringComparison.OrdinalIgnoreCase)).ToList();
            var below = Below(path, value.Name);

            // Subclasses may give one name different types.
            var inner = named.DistinctBy(each => each.PropertyType).ToList() is [{ CustomConverter: null } only] && TypeFields.IsRead(only)
                ? ValuesIn(value.Value, only.PropertyType, below)
                : [];
            var member = named.FirstOrDefault() ?? MembersOf(contract).FirstOrDefault(each => each.IsExtensionData);
            return inner.Prepend((below, value.Value.ValueKind == JsonValueKind.Null, member));
        }
    }

    /// <summary>An enum with the application's own converter is usually stored by name, so its numbers are not recorded.</summary>
    private void AddEnum(string path, JsonTypeInfo contract, JsonPropertyInfo? member)
    {
        if (_enums.TryAdd(path, contract.Type) && member?.CustomConverter is null && ValueConverters.Made(contract.Converter))
        {
            _members[path] = new JsonObject(
                Enum.GetNames(contract.Type).Select(name => KeyValuePair.Create(name, (JsonNode?)NumberOf(contract.Type, name))));
        }
    }

    private JsonTypeInfo ContractOf(Type type) => _root.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    private IEnumerable<JsonPropertyInfo> MembersOf(JsonTypeInfo contract) => contract.Properties.Concat(
        contract.PolymorphismOptions?.DerivedTypes.SelectMany(derived => ContractOf(derived.DerivedType).Properties) ?? []);
}
