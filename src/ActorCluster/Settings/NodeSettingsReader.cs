using System.Text.RegularExpressions;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using Akka.Configuration;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Settings;

/// <summary>Reads the sections one by one, each into its own record, and gathers what is wrong in all of them.</summary>
internal static partial class NodeSettingsReader
{
    private const string Root = "actorcluster";

    /// <summary>PostgreSQL's names have 63 characters; the longest is that of an index, journal_NAME_sequence_number_idx.</summary>
    private const int MaxTableSuffix = 32;

    /// <summary>The databases that a journal can be in, and what Akka.Persistence.Sql calls them.</summary>
    private static readonly (string Database, string Provider)[] Providers =
        [("sqlite", JournalSettings.Sqlite), ("postgresql", JournalSettings.PostgreSql), ("mysql", "MySql"), ("sqlserver", "SqlServer")];

    /// <summary>reference.conf, as it is embedded in the assembly.</summary>
    public static Config Reference() => ConfigurationFactory.FromResource("actorcluster.conf", typeof(NodeSettings).Assembly);

    public static NodeSettings Read(Config config, NodeId name)
    {
        var errors = new List<SettingsError>();
        var all = config.WithFallback(Reference());
        var reader = new SettingsReader(all.GetConfig(Root), Root, errors);
        var members = ReadMembers(reader.Section("members"), name);
        var dataDirectory = Path.Combine(reader.FullPath("data-directory"), name.Name);
        var settings = new NodeSettings(
            name,
            reader.Text("cluster-name", "must be letters, digits, '-' and '_'", IsName),
            members,
            ReadJoin(reader),
            dataDirectory,
            ReadJournal(reader.Section("journal"), name, dataDirectory),
            ReadRaft(reader.Section("raft")),
            ReadSnapshot(reader.Section("snapshot")),
            ReadRequests(reader.Section("requests")),
            ReadEvents(reader.Section("events")),
            ReadSagas(reader.Section("sagas")),
            ReadBreakers(reader.Section("breakers")),
            ReadReadModels(reader.Section("read-models")),
            ReadLog(reader.Section("log")))
        {
            Keys = ReadKeys(reader.Section("keys")),
            Shared = ReadShared(reader.Section("shared")),
            ReadModelStore = ReadReadModelStore(reader.Section("read-model-store")),
            Queries = ReadQueries(reader.Section("queries")),
            Actors = ReadActors(reader.Section("actors")),
            Auth = ReadAuth(reader.Section("auth")),
            Tls = ReadTls(reader.Section("tls"), name, config),
        };
        reader.RefuseUnknown();
        return errors.Count == 0 ? settings : throw new SettingsException(errors);
    }

    public static bool IsName(string text) => NamePattern().IsMatch(text);

    [GeneratedRegex("^[A-Za-z0-9_-]{1,64}$")]
    private static partial Regex NamePattern();

    private static List<MemberSettings> ReadMembers(SettingsReader reader, NodeId self)
    {
        var members = new List<MemberSettings>();
        foreach (var (name, section) in reader.Sections())
        {
            if (!IsName(name))
            {
                reader.Refuse(name, "{ … }", "a member's name must be letters, digits, '-' and '_'");
            }

            members.Add(new MemberSettings(
                new NodeId(name), section.Endpoint("client"), section.Endpoint("http"), section.Endpoint("remoting"),
                section.OptionalInteger("priority", -1000, 1000) ?? 0));
            section.RefuseUnknown();
        }

        if (members.Count == 0)
        {
            reader.Refuse(self.Name, null, "there must be at least one member, and this node must be one of them");
        }
        else if (members.All(member => member.Name != self))
        {
            var names = string.Join(", ", members.Select(member => member.Name));
            reader.Refuse(self.Name, null, $"this node must be one of the members, which are {names}");
        }

        var limit = Core.Raft.Configuration.MaxMembers;
        if (members.Count > limit)
        {
            reader.Refuse(members[limit].Name.Name, "{ … }", $"a cluster has at most {limit} members, and these are {members.Count}");
        }

        RefuseSharedEndpoints(reader, members);
        return members;
    }

    private static List<HostPort> ReadJoin(SettingsReader reader)
    {
        var join = new List<HostPort>();
        foreach (var text in reader.Texts("join"))
        {
            if (HostPort.TryParse(text, out var address))
            {
                join.Add(address);
            }
            else
            {
                reader.Refuse("join", text, "must be addresses, host:port");
            }
        }

        return join;
    }

    private static void RefuseSharedEndpoints(SettingsReader reader, List<MemberSettings> members)
    {
        var endpoints = members.SelectMany(member => new[]
        {
            (Key: $"{member.Name}.client", Value: member.Client),
            (Key: $"{member.Name}.http", Value: member.Http),
            (Key: $"{member.Name}.remoting", Value: member.Remoting),
        });
        foreach (var shared in endpoints.Where(e => e.Value.Port > 0).GroupBy(e => e.Value).Where(group => group.Count() > 1))
        {
            foreach (var (key, value) in shared.Skip(1))
            {
                reader.Refuse(key, value.ToString(), $"must be its own; {reader.Path}.{shared.First().Key} has it already");
            }
        }
    }

    private static JournalSettings ReadJournal(SettingsReader reader, NodeId name, string dataDirectory)
    {
        var database = reader.OneOf("database", [.. Providers.Select(known => known.Database)]);
        var standard = Providers.FirstOrDefault(known => known.Database == database, Providers[0]).Provider;
        var isFile = standard == JournalSettings.Sqlite;
        var provider = reader.OptionalText("provider");
        var family = standard.Split('.')[0];
        if (provider is not null && provider != family && !provider.StartsWith(family + ".", StringComparison.Ordinal))
        {
            reader.Refuse("provider", provider, $"must be empty, or LinqToDB's name of a version of this database, which begins with {family}");
        }

        var connectionString = reader.OptionalText("connection-string");
        if (!isFile && connectionString is null)
        {
            reader.Refuse("connection-string", null, $"must be that of the {family} database");
        }
        else if (isFile && connectionString is not null)
        {
            reader.Refuse("connection-string", connectionString, "must be empty: with sqlite the journal is a file in the node's folder");
        }

        if (!isFile && name.Name.Length > MaxTableSuffix)
        {
            reader.Refuse("database", database, $"needs names of members with at most {MaxTableSuffix} characters, which its tables are named by");
        }

        var settings = isFile
            ? new JournalSettings(provider ?? standard, new SqliteConnectionStringBuilder { DataSource = DataDirectory.JournalFile(dataDirectory) }.ToString(), "journal") { IsFileOfSqlPlugin = provider is not null }
            : new JournalSettings(provider ?? standard, connectionString ?? string.Empty, $"journal_{name.Name}");
        if (settings.IsQuotedTable && standard != JournalSettings.PostgreSql)
        {
            reader.Refuse("database", database, "needs names of members in small letters, digits and '_', which its tables are named by");
        }

        reader.RefuseUnknown();
        return settings;
    }

    private static SnapshotSettings ReadSnapshot(SettingsReader reader)
    {
        var settings = new SnapshotSettings(reader.Integer("entries", 1, 1_000_000_000), reader.Size("bytes", 1024, 1L << 40));
        reader.RefuseUnknown();
        return settings;
    }

    private static RequestSettings ReadRequests(SettingsReader reader)
    {
        var settings = new RequestSettings(
            reader.Duration("timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(5)),
            (int)reader.Size("max-bytes", 1024, 64 << 20),
            reader.Integer("max-waiting", 1, 1_000_000),
            reader.Size("max-waiting-bytes", 1 << 20, 16L << 30),
            reader.Integer("max-operations", 1, 100_000));
        reader.RefuseUnknown();
        return settings;
    }

    private static EventSettings ReadEvents(SettingsReader reader)
    {
        var settings = new EventSettings(
            reader.Duration("redeliver-after", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(24)),
            reader.Integer("max-fetch-events", 1, 100_000),
            (int)reader.Size("max-fetch-bytes", 1, 64 << 20))
        {
            MaxTopics = reader.Integer("max-topics", 0, int.MaxValue),
            MaxGroups = reader.Integer("max-groups", 0, int.MaxValue),
            Secrets = ReadSecrets(reader.Section("secrets")),
        };
        reader.RefuseUnknown();
        return settings;
    }

    private static SagaSettings ReadSagas(SettingsReader reader)
    {
        var backoff = reader.Section("backoff");
        var settings = new SagaSettings(
            [.. reader.Texts("definitions").Select(file => SettingsReader.IsPath(file) ? Path.GetFullPath(file) : file)],
            reader.Integer("max-attempts", 1, 10_000),
            backoff.Duration("min", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1)),
            backoff.Duration("max", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(24)),
            reader.Duration("step-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)))
        {
            KeepEnded = reader.Duration("keep-ended", TimeSpan.Zero, TimeSpan.FromDays(3650)),
            MaxUnfinished = reader.Integer("max-unfinished", 0, int.MaxValue),
            Secrets = ReadSecrets(reader.Section("secrets")),
            CompensateFor = reader.Duration("compensate-for", TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(365)),
        };
        if (settings.BackoffMax < settings.BackoffMin)
        {
            backoff.Refuse("max", settings.BackoffMax.ToString(), $"must be at least min, which is {settings.BackoffMin}");
        }

        foreach (var file in settings.Definitions.Where(file => !File.Exists(file)))
        {
            reader.Refuse("definitions", file, "must name files that exist");
        }

        backoff.RefuseUnknown();
        reader.RefuseUnknown();
        return settings;
    }

    private static KeySettings ReadKeys(SettingsReader reader)
    {
        var settings = new KeySettings(reader.Integer("keep-revisions", 0, int.MaxValue))
        {
            QuotaBytes = reader.Size("quota-bytes", 0, 1L << 50),
            WatchProgressInterval = reader.Duration("watch-progress-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
        };
        reader.RefuseUnknown();
        return settings;
    }

    private static SharedSettings ReadShared(SettingsReader reader)
    {
        var settings = new SharedSettings((int)reader.Size("max-bytes", 1024, 1 << 20));
        reader.RefuseUnknown();
        return settings;
    }

    private static BreakerSettings ReadBreakers(SettingsReader reader)
    {
        var standard = ReadBreaker(reader.Section("default"));
        var byName = new SortedDictionary<string, BreakerRule>(StringComparer.Ordinal);
        foreach (var name in reader.Keys.Where(key => key != "default"))
        {
            byName[name] = ReadBreaker(reader.SectionOver("default", name));
        }

        return new BreakerSettings(standard, byName);
    }

    private static BreakerRule ReadBreaker(SettingsReader reader)
    {
        var rule = new BreakerRule(
            reader.Integer("max-failures", 1, 1_000_000),
            reader.Duration("failure-window", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(24)),
            reader.Duration("call-timeout", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1)),
            reader.Duration("reset-after", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(24)))
        {
            FailureRatio = reader.Ratio("failure-ratio"),
            MinCalls = reader.Integer("min-calls", 1, 1_000_000),
            SlowCall = reader.Duration("slow-call", TimeSpan.Zero, TimeSpan.FromHours(1)),
            SlowRatio = reader.Ratio("slow-ratio"),
            MaxConcurrent = reader.Integer("max-concurrent", 0, 1_000_000),
            MaxResetAfter = reader.Duration("max-reset-after", TimeSpan.Zero, TimeSpan.FromHours(24)),
        };
        if (rule.SlowRatio == 0)
        {
            reader.Refuse("slow-ratio", "0", "must be above 0; slow-call = 0s ignores slow calls");
        }

        if (rule.MaxResetAfter > TimeSpan.Zero && rule.MaxResetAfter < rule.ResetAfter)
        {
            reader.Refuse("max-reset-after", rule.MaxResetAfter.ToString(), $"must be 0s, or at least reset-after, which is {rule.ResetAfter}");
        }

        reader.RefuseUnknown();
        return rule;
    }

    private static LogSettings ReadLog(SettingsReader reader)
    {
        var settings = new LogSettings(reader.OneOf("level", "DEBUG", "INFO", "WARNING", "ERROR"), reader.OptionalText("file"));
        if (settings.File is { } file && !SettingsReader.IsPath(file))
        {
            reader.Refuse("file", file, "must be a path");
        }

        reader.RefuseUnknown();
        return settings;
    }
}
