using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// Converts an application's values to JSON and back, for every feature. A value comes back equal, or a call fails and names the member.
/// Each type is examined once. If its declaration does not prove that it is safe, each of its values is read back and compared.
/// </summary>
internal sealed class ValueSerializer
{
    private const int MaxDepth = 1000;
    private const int MaxPathLength = 200;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, ValueSerializer> s_byOptions = [];
    private static readonly ValueSerializer s_declaredNames = new(new(JsonSerializerOptions.Web) { PropertyNamingPolicy = null });

    private readonly ConcurrentDictionary<Type, (JsonTypeInfo Contract, bool IsPlain, bool IsPlainState)> _types = new();
    private readonly JsonSerializerOptions _given;
    private readonly JsonSerializerOptions _options;
    private readonly JsonSerializerOptions _forSimilarNames;
    private volatile TolerantOptions? _tolerant;

    private ValueSerializer(JsonSerializerOptions given)
    {
        _given = new(given);
        _forSimilarNames = new(given)
        {
            AllowOutOfOrderMetadataProperties = true,
            Encoder = given.Encoder ?? JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            MaxDepth = given.MaxDepth == 0 ? MaxDepth : given.MaxDepth,
            NumberHandling = given.NumberHandling | JsonNumberHandling.AllowNamedFloatingPointLiterals,
            TypeInfoResolver = JsonTypeInfoResolver.Combine(given.TypeInfoResolver, new DefaultJsonTypeInfoResolver())
                .WithAddedModifier(ValueContracts.Complete),
            Converters = { new ValueConverters() },
        };
        _options = new(_forSimilarNames) { IncludeFields = true, PropertyNameCaseInsensitive = true };
        _forSimilarNames.MakeReadOnly();
        _options.MakeReadOnly();
        Fingerprint = string.Join(
            ' ', given.PropertyNamingPolicy?.ConvertName("TwoWords"), given.DictionaryKeyPolicy?.ConvertName("TwoWords"),
            given.PreferredObjectCreationHandling, given.UnknownTypeHandling,
            string.Join(' ', given.Converters.Select(each => each.GetType())));
    }

    /// <summary>Names are written in camelCase, and enums as numbers.</summary>
    public static ValueSerializer Default { get; } = new(JsonSerializerOptions.Web);

    /// <summary>
    /// The serializer for workflows' payloads. Unless the application has options of its own, it writes names as they are declared:
    /// Microsoft's SDK compares names exactly, and would leave the members of camelCase JSON at their defaults.
    /// </summary>
    public ValueSerializer ForWorkflows => this == Default ? s_declaredNames : this;

    /// <summary>Tells apart options with which one program would read the same JSON differently.</summary>
    public string Fingerprint { get; }

    /// <summary>The serializer for an application's options. It does not see later changes to them.</summary>
    public static ValueSerializer For(JsonSerializerOptions? options) =>
        options is null ? Default : s_byOptions.GetValue(options, given => new(given));

    /// <summary>A serializer in which these converters take precedence over the application's.</summary>
    public ValueSerializer With(params JsonConverter[] converters)
    {
        var options = new JsonSerializerOptions(_given);
        options.NumberHandling |= JsonNumberHandling.AllowReadingFromString;
        Array.ForEach(converters, converter => options.Converters.Insert(0, converter));
        return new(options);
    }

    /// <summary>Writes a value that any type may read later. <see cref="Bytes"/> are JSON already.</summary>
    /// <exception cref="JsonException">A member would be lost or changed.</exception>
    public Bytes Write(object? value)
    {
        if (value is null or Bytes)
        {
            return value is Bytes given ? given : (Bytes)"null";
        }

        // Converters are for public types, while IPAddress.Loopback, for one, is of a private subclass.
        var type = value.GetType();
        var declared = type is { IsNestedPrivate: true, IsGenericType: false, BaseType: { IsPublic: true, IsAbstract: false } parent }
            && TypeFields.IsOfFramework(type) ? parent : typeof(object);
        var json = WriteUnverified(value, declared);
        Verify(value, declared == typeof(object) ? type : declared, json, mustBeReadable: false);
        return json;
    }

    /// <summary>As <see cref="Write"/>, but a string that holds a JSON object or array is taken as JSON.</summary>
    public Bytes WriteInput(object? value) => value is string text && IsJsonContainer(text) ? (Bytes)text : Write(value);

    /// <summary>As <see cref="Write"/>, for the value of a key. A string is stored as plain text, as all other clients store it.</summary>
    public Bytes WriteKeyValue(object? value) => value is string text ? (Bytes)text : Write(value);

    /// <summary>Reads what <see cref="WriteKeyValue"/> has written.</summary>
    public T? ReadKeyValue<T>(Bytes value) => typeof(T) == typeof(string) ? (T)(object)value.ToString() : Read<T>(value);

    /// <summary>Writes a value that the same type must read later.</summary>
    /// <exception cref="JsonException">A member would be lost or changed, or cannot be read.</exception>
    public Bytes WriteReadable<T>(T value)
        where T : class
    {
        var json = WriteUnverified(value, typeof(T));
        Verify(value, typeof(T), json, mustBeReadable: true);
        return json;
    }

    /// <summary>Writes a value without reading it back, such as one that was just read from JSON.</summary>
    /// <exception cref="JsonException">A member cannot be written.</exception>
    public Bytes WriteUnverified(object? value, Type declared)
    {
        var type = declared == typeof(object) ? value?.GetType() ?? declared : declared;
        try
        {
            return JsonEmoji.Unescape(JsonSerializer.SerializeToUtf8Bytes(value, declared, ContractOf(type).Options));
        }
        catch (JsonException cause) when (cause.Path is { } path)
        {
            // The path of a cycle has a thousand parts.
            var shown = path.Length > MaxPathLength ? $"{path[..MaxPathLength]}…" : path;
            throw Refusal(type, shown, cause.Message.Split(" Path: ")[0], cause);
        }
        catch (NotSupportedException cause)
        {
            throw new JsonException($"{type.Name} cannot be stored: {cause.Message}", cause);
        }
        catch (Exception cause) when (cause is not (JsonException or OutOfMemoryException or OperationCanceledException))
        {
            var options = _types.TryGetValue(type, out var known) ? known.Contract.Options : _options;
            throw Refusal(type, WriteFailures.PathIn(value, options), $"writing it throws {cause.GetType().Name}: {cause.Message}", cause);
        }
    }

    /// <exception cref="JsonException">The JSON does not fit the type.</exception>
    /// <exception cref="NotSupportedException">The type has no way to take a member of the JSON.</exception>
    public T? Read<T>(Bytes json) => typeof(T) == typeof(Bytes)
        ? (T)(object)json
        : JsonSerializer.Deserialize(Json.WithoutMark(JsonSurrogates.EscapeHalves(json.Memory)), (JsonTypeInfo<T>)ContractOf(typeof(T)));

    /// <summary>As <see cref="Read"/>, for data that an earlier version of the same class may have written.</summary>
    /// <exception cref="JsonException">The JSON does not fit the type, or a member seems to have been renamed.</exception>
    public object? ReadEvent(Bytes json, Type type, bool findsRenames = true)
    {
        var contract = ContractOf(type);
        var text = Json.WithoutMark(JsonSurrogates.EscapeHalves(json.Memory));
        var guesses = findsRenames && !RenamedMembers.InContracts.ContainsKey(type);
        return guesses && RenamedMembers.Find(JsonElement.Parse(text, new() { MaxDepth = MaxDepth }), contract) is { } loss
            ? throw new JsonException($"${loss.Path} {loss.Reason}", $"${loss.Path}", null, null)
            : ReadStored(text, type);
    }

    /// <summary>Reads what an earlier build may have stored, with the <see cref="ChangedMembers"/>.</summary>
    /// <exception cref="JsonException">The JSON does not fit the type.</exception>
    public object? ReadStored(ReadOnlySpan<byte> json, Type type)
    {
        var contract = ContractOf(type);
        try
        {
            return JsonSerializer.Deserialize(json, contract);
        }
        catch (Exception unfit) when (unfit is JsonException or NotSupportedException && ChangedMembers.All is { IsEmpty: false } changes)
        {
            if (_tolerant is not { } tolerant || tolerant.Changes != changes || tolerant.Strict != contract.Options)
            {
                var resolver = contract.Options.TypeInfoResolver!.WithAddedModifier(ChangedMembers.Tolerate);
                _tolerant = tolerant = new(changes, contract.Options, new(contract.Options) { TypeInfoResolver = resolver });
            }

            return JsonSerializer.Deserialize(json, type, tolerant.Options);
        }
    }

    /// <summary>Examines a type at its registration.</summary>
    /// <exception cref="JsonException">No value of the type can be read.</exception>
    public void Check(Type type)
    {
        try
        {
            if (type != typeof(Bytes) && ValueContracts.ConstructionProblem(ContractOf(type)) is { } problem)
            {
                throw new JsonException(problem);
            }
        }
        catch (NotSupportedException cause)
        {
            throw new JsonException(cause.Message, cause);
        }
    }

    /// <exception cref="NotSupportedException">The type has no valid contract, for example because two members have one name.</exception>
    public JsonTypeInfo ContractOf(Type type) => Examined(type).Contract;

    private static JsonException Refusal(Type type, string path, string reason, Exception? cause = null) =>
        new($"{type.Name} cannot be stored because of {path}: {reason}", path, null, null, cause);

    private static bool IsJsonContainer(string text)
    {
        if (text.AsSpan().TrimStart() is not ['{' or '[', ..])
        {
            return false;
        }

        try
        {
            JsonDocument.Parse(text, new() { MaxDepth = MaxDepth }).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private void Verify(object value, Type type, Bytes json, bool mustBeReadable)
    {
        var (contract, isPlainValue, isPlainState) = Examined(type);
        var isPlain = (mustBeReadable ? isPlainState : isPlainValue) && RecordConstructors.Keep(value, contract);

        // The writer replaces half of a surrogate pair with this escape.
        if ((!isPlain || json.Span.IndexOf(@"\uFFFD"u8) >= 0) && new RoundTrip(this, mustBeReadable).Of(value, contract, json) is { } loss)
        {
            throw Refusal(type, $"${loss.Path}", loss.Reason);
        }
    }

    private (JsonTypeInfo Contract, bool IsPlain, bool IsPlainState) Examined(Type type)
    {
        if (!_types.TryGetValue(type, out var known))
        {
            var contract = Resolve(type, _options);
            _types[type] = known = (contract, PlainTypes.Includes(contract), PlainTypes.Includes(contract, withComparers: true));
        }

        return known;
    }

    private JsonTypeInfo Resolve(Type type, JsonSerializerOptions options)
    {
        try
        {
            return options.GetTypeInfo(type);
        }
        catch (InvalidOperationException cause)
        {
            // A public field "total" behind a property "Total" is a collision only if fields are included wholesale.
            return options == _options ? Resolve(type, _forSimilarNames) : throw new NotSupportedException(cause.Message, cause);
        }
    }

    private sealed record TolerantOptions(object Changes, JsonSerializerOptions Strict, JsonSerializerOptions Options);
}
