using ActorCluster.Core.Events;
using ActorCluster.Events;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class OptionUpdateTests(EventNode node) : IClassFixture<EventNode>
{
    [Theory]
    [InlineData("t", """{"maxAgeMs":1,"maxBytes":2,"maxEvents":3,"removeConsumed":true,"duplicateWindowMs":4}""")]
    [InlineData("u/groups/g", """
        {"redeliverAfterMs":1,"sessionTimeoutMs":2000,"maxAttempts":3,"backoffMs":4,"maxBackoffMs":5,"deadLetterTopic":"d","blockKey":true}
        """)]
    public async Task Updates_of_single_options_add_up(string path, string options)
    {
        await node.CallAsync(201, $"PATCH {path}", "{}");
        foreach (var option in options.Trim('{', '}').Split(','))
        {
            await node.CallAsync(200, $"PATCH {path}", $"{{{option}}}");
        }

        Assert.Contains(options.TrimEnd('}'), $"{await node.CallAsync(200, $"GET {path}")}");
    }

    [Fact]
    public async Task An_update_keeps_the_webhook_and_is_checked_against_the_stored_options()
    {
        var options = new GroupOptions { BackoffMs = 5000, Webhook = new($"{node.Http.BaseAddress}", "secret") };
        await node.Node.Topics.ConfigureGroupAsync("hook", "g", options);

        await node.CallAsync(200, "PATCH hook/groups/g", """{"maxAttempts": 0, "webhook": null}""");

        Assert.Contains("give 5000", $"{await node.CallAsync(400, "PATCH hook/groups/g", """{"maxBackoffMs": 2000}""")}");
        var query = new StoredOptionsQuery("hook", "g");
        var stored = await node.Node.Replica.TopicService.Calls.AskAsync<StoredOptions>(query, Consistency.Local, default);
        Assert.Equal(options with { MaxAttempts = 0 }, stored.Group);
    }

    [Fact]
    public async Task A_replacement_warns_of_the_options_that_it_resets_without_naming_them()
    {
        var log = new WarningList();
        var topics = new TopicService(node.Node.Replica, new Signals(), node.Node.Settings.Events, TimeProvider.System, log);
        await node.CallAsync(201, "PUT reset", """{"duplicateWindowMs": 86400000, "maxEvents": 5}""");

        var reply = await node.CallAsync(200, "PUT reset", """{"maxAgeMs": 7, "maxEvents": 0}""");
        await topics.Calls.ReplaceOptionsAsync(new ConfigureTopic("reset", new() { MaxBytes = 1 }), ChangedOptions.MaxBytes, default);
        await topics.Calls.ReplaceOptionsAsync(new ConfigureTopic("reset", new() { MaxBytes = 2 }), ChangedOptions.MaxBytes, default);

        Assert.Contains("reset duplicateWindowMs (was 86400000);", $"{reply}");
        Assert.Contains("maxAgeMs (was 7)", Assert.Single(log.Warnings));
    }

    private sealed class WarningList() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public List<string> Warnings { get; } = [];

        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => false;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => false;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => Warnings.Add($"{message}");
    }
}
