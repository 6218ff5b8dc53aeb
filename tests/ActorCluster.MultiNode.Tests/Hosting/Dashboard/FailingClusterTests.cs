using System.Diagnostics;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>Three processes die one after the other, while a browser and a terminal watch the last of them.</summary>
[Long]
public sealed class FailingClusterTests(Chromium browser, ITestOutputHelper output) : IClassFixture<Chromium>
{
    [FactNeeding("chromium")]
    public async Task The_page_and_the_terminal_show_a_killed_leader_a_lost_quorum_and_the_loss_of_their_own_node()
    {
        await using var cluster = await LocalCluster.StartAsync(restart: false);
        var leader = await cluster.LeaderAsync();
        var followers = cluster.Nodes.Where(node => node.Name != leader.Name).ToList();
        var (serving, other) = (followers[0], followers[1]);
        using var client = cluster.Client(other.Name);
        await client.CallAsync(HttpMethod.Post, "/v1/breakers/[bank]/isolate", null, default);
        var start = OwnProcess.Command("status", "--watch", "--endpoints", serving.Client);
        start.RedirectStandardOutput = true;
        using var terminal = Process.Start(start)!;
        try
        {
            var page = await browser.OpenAsync($"http://{serving.Http}");
            await PrintsAsync(terminal, "the breaker of [bank] is isolated");
            await page.FollowAsync("the breaker of [bank] is isolated");
            await page.PushAsync("Reset");
            await page.ShowsAsync("closed");
            await page.FollowAsync("Overview");
            await page.ShowsAsync("Nothing needs attention");

            var clock = Stopwatch.StartNew();
            await LocalCluster.KillAsync(leader);

            // Playwright's own waiting looks too seldom for a measurement.
            const string Marked = "async () => { while (!document.querySelector('.member.bad')) await new Promise(requestAnimationFrame) }";
            await page.EvaluateAsync(Marked).WaitAsync(TimeSpan.FromSeconds(30));
            await page.ShowsAsync("unreachable", $".member[aria-label={leader.Name}]");
            output.WriteLine($"The killed leader was shown after {clock.ElapsedMilliseconds} ms.");
            await page.ShowsAsync("leader", "[aria-label=Members]");
            await PrintsAsync(terminal, $"{leader.Name} does not answer");
            await page.FollowAsync("Breakers");
            await page.ShowsAsync($"no answer from {leader.Name}.");

            await LocalCluster.KillAsync(other);
            await page.GotoAsync($"http://{serving.Http}/#/keys");
            await page.ShowsAsync("There are no keys yet");
            await page.ShowsAsync("No quorum", "#notice");
            await PrintsAsync(terminal, "reaches 1 of 3 voters");

            await LocalCluster.KillAsync(serving);
            await page.ShowsAsync($"{serving.Name}, which serves this page, does not answer", "#notice");
            await PrintsAsync(terminal, serving.Client);
            await browser.ClosePagesAsync();

            terminal.StandardOutput.Close();
            await terminal.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
            Assert.Equal(0, terminal.ExitCode);
        }
        finally
        {
            terminal.Kill();
        }
    }

    private static async Task PrintsAsync(Process terminal, string text)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (await terminal.StandardOutput.ReadLineAsync(patience.Token) is { } line)
        {
            if (line.Contains(text))
            {
                return;
            }
        }

        Assert.Fail($"status --watch ended without printing '{text}'");
    }
}
