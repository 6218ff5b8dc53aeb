using Microsoft.Playwright;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>What a visitor does and sees.</summary>
internal static class PageActions
{
    public static Task PushAsync(this IPage page, string button) =>
        page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    public static Task ConfirmAsync(this IPage page) => page.Locator("dialog .primary").ClickAsync();

    public static Task FollowAsync(this IPage page, string link) => page.GetByRole(AriaRole.Link, new() { Name = link }).ClickAsync();

    public static Task ShowsAsync(this IPage page, string text, string within = "main") =>
        Assertions.Expect(page.Locator(within)).ToContainTextAsync(text);

    public static async Task LogInAsync(this IPage page, string user, string password)
    {
        await page.GetByLabel("User").FillAsync(user);
        await page.GetByLabel("Password").FillAsync(password);
        await page.Keyboard.PressAsync("Enter");
    }
}
