using ActorCluster.Client.Topics.Streams;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>Lists what decides a local file's rows, beside its schema. If any of it differs, the instance fills a new file.</summary>
internal static class LocalFingerprint
{
    /// <param name="db">The application's context.</param>
    /// <param name="all">Its tables and projections.</param>
    /// <param name="space">The space of the host's client.</param>
    /// <param name="isDevelopment">Whether each build counts as other code.</param>
    public static IEnumerable<string> Of(DbContext db, IReadOnlyList<ProjectionDefinition> all, string space, bool isDevelopment)
    {
        var sources = all.Select(each => $"{each.Name} {each.Topic} {each.Spaces} {each.Code?.Version} {each.Code?.Settings}");
        var entities = db.Model.GetEntityTypes().ToList();
        var versions = entities.Where(AggregateModel.IsAggregate)
            .Select(table => $"{table.GetTableName()} {table[AggregateModel.CodeVersionAnnotation]}");

        // The schema has neither the members inside a JSON document, nor the type behind a column of text.
        var members = entities.SelectMany(AggregateModel.PartsOf).SelectMany(type => type.GetDeclaredProperties()).Select(Describe);
        var assemblies = all.Select(each => each.Class.Assembly).Append(db.GetType().Assembly);
        var build = isDevelopment ? ApplicationCode.Around(assemblies).Fingerprint : "";
        return [space, build, .. sources.Concat(versions).Concat(members).Order(StringComparer.Ordinal)];
    }

    private static string Describe(IReadOnlyProperty member) =>
        $"{member.DeclaringType.GetTableName()} {member.GetJsonPropertyName() ?? member.Name} {member.ClrType}";
}
