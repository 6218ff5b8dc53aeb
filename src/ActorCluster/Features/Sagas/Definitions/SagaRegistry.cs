using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;

namespace ActorCluster.Sagas;

/// <summary>The saga definitions that this node knows, by name and version. Safe for use by many threads at once.</summary>
internal sealed class SagaRegistry
{
    private const int MaxParsed = 256;
    private const int MaxParsedBytes = 4 << 20;

    private readonly ConcurrentDictionary<(string Name, int Version), SagaDefinition> definitions = new();
    private readonly ConcurrentDictionary<string, SagaDefinition> newest = new();

    /// <summary>Definitions that sagas have brought with them, by a hash of their text.</summary>
    private readonly ConcurrentDictionary<(ulong Hash, bool IsNew), (byte[] Json, SagaDefinition Definition)> parsed = new();
    private readonly HttpSteps http;

    internal SagaRegistry(HttpSteps http)
    {
        this.http = http;
    }

    /// <summary>For typed definitions without JSON options of their own.</summary>
    internal ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>The steps that keep failing at this node.</summary>
    internal Telemetry.FailingSteps Failing { get; } = new();

    /// <summary>The highest version of each definition, ordered by name.</summary>
    public IReadOnlyList<SagaDefinition> All => [.. newest.Values.OrderBy(definition => definition.Name, StringComparer.Ordinal)];

    /// <summary>Every version of every definition.</summary>
    internal IEnumerable<SagaDefinition> Versions => definitions.Select(each => each.Value);

    /// <exception cref="ArgumentException">Its name and version are taken, it has no steps, or its state cannot be read.</exception>
    public void Register(SagaDefinition definition)
    {
        if (definition.Steps.Count == 0)
            throw new ArgumentException($"saga definition '{definition.Name}' has no steps", nameof(definition));
        definition.UseValues?.Invoke(Values);
        if (!definitions.TryAdd((definition.Name, definition.Version), definition))
            throw new ArgumentException($"there are two saga definitions named '{definition.Name}'", nameof(definition));
        newest.AddOrUpdate(definition.Name, definition, (_, other) => other.Version > definition.Version ? other : definition);
    }

    /// <summary>The highest version of a definition; null if there is none.</summary>
    public SagaDefinition? Find(string name) => newest.GetValueOrDefault(name);

    /// <summary>Registers the definitions in the settings' files.</summary>
    /// <exception cref="SettingsException">Files cannot be read or are no definitions; it names all of them.</exception>
    public void AddFiles(SagaSettings settings)
    {
        List<SettingsError> errors = [];
        foreach (var file in settings.Definitions)
        {
            try
            {
                Register(JsonSagaDefinition.Parse(Encoding.UTF8.GetBytes(TextInput.ReadAll(File.OpenRead(file))), http));
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
            {
                errors.Add(new SettingsError("actorcluster.sagas.definitions", file, cause.Message));
            }
        }

        if (errors.Count > 0)
            throw new SettingsException(errors);
    }

    /// <summary>The definition of this name for a new saga, or the answer that there is none.</summary>
    internal (SagaDefinition? Definition, Answer? Refusal) ForNew(string name, int? version = null)
    {
        if (Find(name) is { } found)
        {
            return definitions.TryGetValue((name, version ?? found.Version), out var wanted)
                ? (wanted, null)
                : (null, Failures.Of(Failure.Types.Code.NotFound, $"saga definition '{name}' has no version {version} at this node"));
        }

        var names = string.Join(", ", All.Select(each => each.Name));
        var known = names.Length == 0 ? "it has none" : $"there are: {SagaText.Short(names, SagaAttempt.MaxErrorText)}";
        return (null, Failures.Of(Failure.Types.Code.NotFound, $"there is no saga definition '{name}' at this node; {known}"));
    }

    /// <summary>The definition that a new saga brings with it, or the answer that it is none; it is not registered.</summary>
    internal (SagaDefinition? Definition, Answer? Refusal) ForNew(string id, ReadOnlyMemory<byte> json)
    {
        try
        {
            return (Parse(json, isNew: true), null);
        }
        catch (FormatException cause)
        {
            return (null, Failures.Invalid($"the definition of saga '{id}' is wrong: {cause.Message}"));
        }
    }

    /// <summary>The definition by which a saga goes on: its own where it has one.</summary>
    /// <returns>The definition, or why there is none here.</returns>
    internal (SagaDefinition? Definition, string? Problem) For(SagaState saga)
    {
        SagaDefinition? definition;
        try
        {
            definition = saga.DefinitionJson.IsEmpty
                ? definitions.GetValueOrDefault((saga.Definition, saga.Version))
                : Parse(saga.DefinitionJson, isNew: false);
        }
        catch (FormatException cause)
        {
            return (null, $"the definition that it carries cannot be read: {cause.Message}");
        }

        if (definition is null)
            return (null, $"no definition '{saga.Definition}' of version {saga.Version} is registered at this node");
        if (definition.Unroll is not null)
        {
            (definition, var problem) = definition.For(System.Text.Encoding.UTF8.GetString(SagaJson.Readable(saga.Input).Span));
            if (problem is not null || !definition.Fits(saga))
            {
                return (null, problem ?? "the lists of forEach must keep the lengths that they had at the start");
            }
        }

        return definition.Fits(saga)
            ? (definition, null)
            : (null, $"the definition '{saga.Definition}' at this node has other steps than the saga: {string.Join(", ", saga.Steps)}");
    }

    /// <summary>The first definition that a saga or one of its children would start, and that this node lacks; null for none.</summary>
    internal string? MissingChildOf(SagaDefinition definition)
    {
        HashSet<string> seen = [];
        return ChildrenOf(definition).SelectMany(child => WithDescendants(child, seen)).FirstOrDefault(name => Find(name) is null);
    }

    /// <summary>Whether several of its steps lead to a saga of this definition again, so that they can grow exponentially.</summary>
    internal bool Multiplies(SagaDefinition definition) =>
        ChildrenOf(definition).Count(child => WithDescendants(child, []).Contains(definition.Name)) > 1;

    /// <summary>The names that its steps refer to, also those in definitions that they carry.</summary>
    private static IEnumerable<string> ChildrenOf(SagaDefinition definition) => definition.Steps.SelectMany(step => step.Child switch
    {
        { Inline: { } inline } => ChildrenOf(inline),
        { Definition: var name } => [name],
        null => [],
    });

    private IEnumerable<string> WithDescendants(string name, HashSet<string> seen) =>
        !seen.Add(name) ? []
        : Find(name) is { } found ? ChildrenOf(found).SelectMany(child => WithDescendants(child, seen)).Prepend(name)
        : [name];

    private SagaDefinition Parse(ReadOnlyMemory<byte> json, bool isNew)
    {
        var key = (StableId.Of(json.Span), isNew);
        if (parsed.TryGetValue(key, out var known) && json.Span.SequenceEqual(known.Json))
            return known.Definition;
        var copy = json.ToArray();
        var definition = isNew ? JsonSagaDefinition.Parse(copy, http) : JsonSagaDefinition.ParseRunning(copy, http);
        if (parsed.Count >= MaxParsed || parsed.Sum(each => each.Value.Json.Length) >= MaxParsedBytes)
            parsed.Clear();
        parsed[key] = (copy, definition);
        return definition;
    }
}
