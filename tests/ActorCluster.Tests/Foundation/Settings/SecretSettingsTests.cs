using ActorCluster.Client;
using ActorCluster.Core.Events;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Settings;

public sealed class SecretSettingsTests
{
    [Theory]
    [InlineData("journal")]
    [InlineData("read-model-store")]
    public void Printed_settings_have_no_password(string section) => Assert.DoesNotContain(
        "sesame", Read($$"""{{section}} { database = postgresql, connection-string = "Host=db;Password=sesame" }""").ToString());

    [Fact]
    public void Printed_options_of_a_group_have_no_secret()
    {
        Assert.DoesNotContain("sesame", new GroupOptions { Webhook = new("http://mail", "sesame") }.ToString());
        Assert.DoesNotContain("sesame", new GroupSettings { Webhook = new("http://mail", "sesame") }.ToString());
    }

    [Theory]
    [InlineData("journal.connection-string", "Host=db;Password=sesame")]
    [InlineData("journal.conection", "Host=db; PWD = sesame")]
    [InlineData("journal.password", "sesame")]
    [InlineData("journal.database", "postgres://shop:sesame@db/shop")]
    [InlineData("events.secrets.mail", "sesame")]
    [InlineData("sagas.secrets.bank.value", "sesame")]
    public void A_secret_in_the_wrong_place_is_refused_and_not_shown(string key, string value)
    {
        var message = Assert.Throws<SettingsException>(() => Read($"{key} = \"{value}\"")).Message;
        Assert.Contains(key, message);
        Assert.DoesNotContain("sesame", message);
    }

    private static NodeSettings Read(string setting) => NodeSettings.Read(
        HoconFile.Parse($$"""actorcluster { members.n1 { client = "a:1", http = "a:2", remoting = "a:3" }, {{setting}} }"""), new("n1"));
}
