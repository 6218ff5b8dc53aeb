using ActorCluster.Core.ActorStores;

namespace ActorCluster.Settings;

/// <content>The sections <c>events</c>, <c>sagas</c>, <c>keys</c>, <c>shared</c>, <c>actors</c> and <c>breakers</c>.</content>
internal static partial class NodeSettingsReader
{
    private const int HeapBytesForActiveSaga = 64 << 10;

    private static EventSettings ReadEvents(SettingsReader reader) => new(
        reader.Duration("redeliver-after", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(24)),
        reader.Integer("max-fetch-events", 1, 100_000),
        (int)reader.Size("max-fetch-bytes", 1, 64 << 20))
    {
        MaxTopics = reader.Integer("max-topics", 0, int.MaxValue),
        MaxGroups = reader.Integer("max-groups", 0, int.MaxValue),
        Secrets = SecretSource.ReadAll(reader.Section("secrets")),
    };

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
            MaxActive = reader.Integer("max-active", 0, int.MaxValue) is > 0 and var active
                ? active
                : (int)(HeapLimit.Bytes / HeapBytesForActiveSaga),
            MaxUnfinished = reader.Integer("max-unfinished", 0, int.MaxValue),
            Secrets = SecretSource.ReadAll(reader.Section("secrets")),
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
        return settings;
    }

    private static KeySettings ReadKeys(SettingsReader reader) => new(reader.Integer("keep-revisions", 0, int.MaxValue))
    {
        QuotaBytes = reader.Size("quota-bytes", 0, 1L << 50),
        WatchProgressInterval = reader.Duration("watch-progress-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
    };

    private static SharedSettings ReadShared(SettingsReader reader) => new((int)reader.Size("max-bytes", 1024, 1 << 20));

    private static ActorLimits ReadActors(SettingsReader reader) =>
        new(reader.Size("quota-bytes", 0, 1L << 50), reader.Size("max-bytes-per-id", 0, 1L << 50));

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
            reader.Refuse(
                "max-reset-after", rule.MaxResetAfter.ToString(), $"must be 0s, or at least reset-after, which is {rule.ResetAfter}");
        }

        reader.RefuseUnknown();
        return rule;
    }
}
