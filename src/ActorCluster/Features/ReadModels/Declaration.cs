using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Core.Records;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>What tables are made of, as the database keeps it.</summary>
/// <param name="Hash">With another one they are other tables.</param>
/// <param name="Json">The settings, so that a node can go on with tables that it declares otherwise; empty for a class.</param>
internal sealed record Declaration(string Hash, string Json)
{
    private static readonly JsonSerializerOptions Options = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    public static Declaration Of(IReadModel model)
    {
        if (model is ReadModelSettings settings)
        {
            return new(Digest.Of($"{VersionOf(settings)} {TextOf(settings)}"), JsonSerializer.Serialize(settings, Options));
        }

        var code = ((ProjectionClass)model).Declaration;
        var source = model.Source.Kind == SourceKind.Topic ? code.Topic : $"({model.Source})";
        return new Declaration(Digest.Of($"class {code.Version} {source} {code.EventType}"), "");
    }

    /// <summary>The read model that this declares; null if it needs a class, or a rule of a later release, that this node lacks.</summary>
    public IReadModel? Resolve(IReadModel own)
    {
        IReadModel?[] known = [own, .. (own as ProjectionClass)?.Earlier ?? [], ToSettings()];
        return Array.Find(known, model => model is not null && Of(model).Hash == Hash);
    }

    /// <summary>The same for tables that differ only in their indexes.</summary>
    public string HashOfRows() => ToSettings() is { } model ? Of(model with { Rules = model.Rules with { Indexes = null } }).Hash : Hash;

    /// <summary>Whether other settings give the same rows: they differ at most in indexes, and in how filters are written.</summary>
    public bool HasRowsOf(ReadModelSettings other) =>
        ToSettings() is { } own && Of(own).Hash == Hash && TextOf(Essence(own)) == TextOf(Essence(other));

    /// <summary>Null for a class.</summary>
    public ReadModelSettings? ToSettings() => Json == "" ? null : JsonSerializer.Deserialize<ReadModelSettings>(Json, Options);

    private static string TextOf(ReadModelSettings settings) => $"{settings.Topic} {settings.Table} {settings.Key}{Beyond(settings.Rules)}"
        + string.Concat(settings.Columns.Select(column => $"\n{column.Name} {column.Path} {column.Type}{Beyond(column.Rules)}"));

    private static ReadModelSettings Essence(ReadModelSettings model) => model with
    {
        Rules = model.Rules with { Indexes = null, Filter = Essence(model.Rules.Filter), Delete = Essence(model.Rules.Delete) },
        Columns = [.. model.Columns.Select(column => column with
        {
            Rules = column.Rules with { Filter = Essence(column.Rules.Filter), Subtract = Essence(column.Rules.Subtract) },
        })],
    };

    private static FilterSettings? Essence(FilterSettings? filter) =>
        filter is null ? null : new([.. filter.Types.Order(StringComparer.Ordinal)], [.. filter.Where.Select(ConditionText.Normalized)]);

    /// <summary>
    /// Version 1 compared times as texts. A mirror takes back by its conditions what it has added, so it must be built again.
    /// Version 3 has quoted names or headers in a path. An earlier release would find nothing there, so it must not resolve it.
    /// </summary>
    private static int VersionOf(ReadModelSettings settings)
    {
        var filters = settings.Columns.SelectMany(column => new[] { column.Rules.Filter, column.Rules.Subtract })
            .Concat([settings.Rules.Filter, settings.Rules.Delete]).OfType<FilterSettings>().ToList();
        var paths = filters.SelectMany(filter => filter.Where).Select(text => ConditionText.Parse(text)?.Path)
            .Concat(settings.Columns.Select(column => column.Path)).Append(settings.Rules.Each).OfType<string>();
        return paths.Any(path => path.Contains('\'') || EventPath.IsOfHeader(path)) ? 3
            : settings.Rules.IsMirror && filters.Exists(filter => new EventFilter(filter).ComparesTimes) ? 2
            : 1;
    }

    /// <summary>Rules that are not used leave the hash as it was before they existed.</summary>
    private static string Beyond<T>(T rules) => JsonSerializer.Serialize(rules, Options) is var json and not "{}" ? json : "";
}
