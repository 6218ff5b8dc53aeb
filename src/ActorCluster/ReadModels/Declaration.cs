using System.Text.Json;
using System.Text.Json.Serialization;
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
            var columns = settings.Columns.Select(column => $"\n{column.Name} {column.Path} {column.Type}{Beyond(column.Rules)}");
            var text = $"{VersionOf(settings)} {settings.Topic} {settings.Table} {settings.Key}{Beyond(settings.Rules)}"
                + string.Concat(columns);
            return new Declaration(Digest.Of(text), JsonSerializer.Serialize(settings, Options));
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

    /// <summary>Null for a class.</summary>
    public ReadModelSettings? ToSettings() => Json == "" ? null : JsonSerializer.Deserialize<ReadModelSettings>(Json, Options);

    /// <summary>
    /// Version 1 compared times as texts. A mirror takes back by its conditions what it has added, so it must be built again.
    /// </summary>
    private static int VersionOf(ReadModelSettings settings) =>
        settings.Rules.IsMirror && settings.Columns.SelectMany(column => new[] { column.Rules.Filter, column.Rules.Subtract })
            .Concat([settings.Rules.Filter, settings.Rules.Delete]).Any(filter => EventFilter.Of(filter) is { ComparesTimes: true })
            ? 2
            : 1;

    /// <summary>Rules that are not used leave the hash as it was before they existed.</summary>
    private static string Beyond<T>(T rules) => JsonSerializer.Serialize(rules, Options) is var json and not "{}" ? json : "";
}
