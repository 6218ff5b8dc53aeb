using System.Reflection;
using System.Runtime.CompilerServices;
using Xunit.Sdk;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Runs a theory with SQLite, and with PostgreSQL where that is installed.</summary>
internal sealed class BothDatabasesAttribute : DataAttribute, INeedsProgram
{
    public string? ProgramFor(object?[] arguments) => arguments is ["postgresql"] ? "postgres" : null;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) =>
        ForeignProgram.WhyUnusable("postgres") is null ? [["sqlite"], ["postgresql"]] : [["sqlite"]];
}

internal static class BothDatabases
{
    private static readonly ConditionalWeakTable<PostgresServer, string> Databases = [];

    /// <summary>The database in which each bench has a schema.</summary>
    public static string OfModels(this PostgresServer server)
    {
        ForeignProgram.Require("postgres");
        return Databases.GetValue(server, each => each.NewDatabase());
    }

    public static ModelBench Bench(this PostgresServer server, string database = "postgresql") =>
        new(database == "sqlite" ? null : server.OfModels());
}
