using System.Collections.Concurrent;
using Microsoft.Playwright;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The installed Chromium, started by the first test that opens a page.</summary>
public sealed class Chromium : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _faults = new();
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Chromium takes no private authority, so a page over TLS is opened without a check of its certificate.</summary>
    public async Task<IPage> OpenAsync(string url)
    {
        var program = ForeignProgram.PathOf("chromium");
        Assertions.SetDefaultExpectTimeout(30_000);
        _playwright ??= await Playwright.CreateAsync();
        _browser ??= await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = program,
            Env = [new("PATH", ForeignProgram.FullPath), new("HOME", Environment.GetFolderPath(Environment.SpecialFolder.UserProfile))],
            Args =
            [
                "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
                "--disable-sync", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            ],
        });
        var page = await _browser.NewPageAsync(new() { IgnoreHTTPSErrors = true });
        page.PageError += (_, error) => _faults.Enqueue(error);
        page.Console += (_, message) =>
        {
            if (message.Text.Contains("Content Security Policy"))
            {
                _faults.Enqueue(message.Text);
            }
        };
        await page.GotoAsync(url);
        return page;
    }

    /// <summary>Fails if a script of these pages has thrown, or has tried what the policy forbids, such as a request elsewhere.</summary>
    public async Task ClosePagesAsync()
    {
        await Task.WhenAll((_browser?.Contexts ?? []).ToList().Select(context => context.CloseAsync()));
        var faults = string.Join('\n', _faults);
        _faults.Clear();
        Assert.True(faults.Length == 0, faults);
    }

    public async Task DisposeAsync()
    {
        await (_browser?.CloseAsync() ?? Task.CompletedTask);
        _playwright?.Dispose();
    }
}
