using System.Reflection;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>
/// Repeats the other classes' tests on PostgreSQL. One test keeps at most one core busy, so four parts run at once, each with its own
/// server. A part has whole classes, so that the tests of one class still run one at a time.
/// </summary>
public abstract class PostgresRepeat(PostgresServer server) : IClassFixture<PostgresServer>
{
    /// <summary>Each part needs a class below.</summary>
    private const int Parts = 4;

    /// <summary>The pools of ended tests would use up the server's connections.</summary>
    private const string EndOtherConnections =
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";

    /// <summary>A class that also takes the server runs on it already.</summary>
    private static readonly Dictionary<string, MethodInfo> Shared =
        typeof(DatabaseTest).Assembly.GetTypes()
            .Where(type => type.BaseType == typeof(DatabaseTest) && type.GetConstructor([typeof(SharedNode)]) is not null)
            .SelectMany(type => type.GetMethods()).Where(method => method.IsDefined(typeof(FactAttribute)))
            .Where(method => method.ReturnType == typeof(Task) && !IsOnlyForSqlite(method))
            .ToDictionary(method => method.Name);

    private static readonly SlicePlan Plan = new(Shared.Values.CountBy(ClassOf).Select(WeightOf), Parts);

    protected static TheoryData<string> TestsOfPart(int part) =>
        [.. Shared.Values.Where(method => Plan.SliceOf(ClassOf(method)) == part).Select(method => method.Name)];

    protected async Task RunAsync(string name)
    {
        var method = Shared[name];
        foreach (var arguments in method.GetCustomAttributes<DataAttribute>().SelectMany(data => data.GetData(method)).DefaultIfEmpty())
        {
            // Each test is a service, and one space does not take so many.
            var node = new SharedNode();
            await node.InitializeAsync();
            var test = (DatabaseTest)Activator.CreateInstance(method.DeclaringType!, node)!;
            var database = server.NewDatabase();

            // Without a pool, the server would start a process for each query.
            test.Connection = $"{database};Pooling=true";
            try
            {
                await (Task)method.Invoke(test, arguments)!;
            }
            finally
            {
                await test.DisposeAsync();
                await node.DisposeAsync();
                PostgresServer.Execute(database, EndOtherConnections);
            }
        }
    }

    private static bool IsOnlyForSqlite(MethodInfo test) => ClassOf(test).StartsWith("Local", StringComparison.Ordinal)
        || test.Name.Contains("files_of_SQLite", StringComparison.Ordinal) || test.Name.Contains("local_file", StringComparison.Ordinal);

    private static string ClassOf(MethodInfo test) => test.DeclaringType!.Name;

    private static KeyValuePair<string, double> WeightOf(KeyValuePair<string, int> testCount) => new(testCount.Key, testCount.Value);
}

[Long]
public sealed class PostgresRepeat1Tests(PostgresServer server) : PostgresRepeat(server)
{
    public static TheoryData<string> Tests => TestsOfPart(1);

    [TheoryNeeding("postgres")]
    [MemberData(nameof(Tests))]
    public Task A_test_of_SQLite_passes_here_too(string name) => RunAsync(name);
}

[Long]
public sealed class PostgresRepeat2Tests(PostgresServer server) : PostgresRepeat(server)
{
    public static TheoryData<string> Tests => TestsOfPart(2);

    [TheoryNeeding("postgres")]
    [MemberData(nameof(Tests))]
    public Task A_test_of_SQLite_passes_here_too(string name) => RunAsync(name);
}

[Long]
public sealed class PostgresRepeat3Tests(PostgresServer server) : PostgresRepeat(server)
{
    public static TheoryData<string> Tests => TestsOfPart(3);

    [TheoryNeeding("postgres")]
    [MemberData(nameof(Tests))]
    public Task A_test_of_SQLite_passes_here_too(string name) => RunAsync(name);
}

[Long]
public sealed class PostgresRepeat4Tests(PostgresServer server) : PostgresRepeat(server)
{
    public static TheoryData<string> Tests => TestsOfPart(4);

    [TheoryNeeding("postgres")]
    [MemberData(nameof(Tests))]
    public Task A_test_of_SQLite_passes_here_too(string name) => RunAsync(name);
}
