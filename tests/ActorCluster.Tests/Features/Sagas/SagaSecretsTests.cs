using ActorCluster.Client;
using ActorCluster.Sagas.HttpCalls;
using Xunit;
using static ActorCluster.Tests.Sagas.SagaHost;

namespace ActorCluster.Tests.Sagas;

[Collection(nameof(SagaHost))]
public class SagaSecretsTests(SagaHost host)
{
    [Theory]
    [InlineData(200)]
    [InlineData(401)]
    public async Task A_secret_is_sent_as_its_file_has_it_now_and_is_not_kept_when_the_service_repeats_it(int code)
    {
        await File.WriteAllTextAsync(host.SecretFile, $"\uFEFFop en{code}\r\n");
        var saga = await host.RunAsync(Call($"@/bank/pay?code={code}&body=is+op+en{code}", "Bearer {secrets.bank}"));
        Assert.Contains($"X-Key: Bearer op en{code}", host.Service.Headers.Single());
        Assert.Contains("is ***", saga.Error ?? saga.Outputs["a"].ToString());
    }

    [Fact]
    public async Task A_secret_that_is_not_set_yet_is_waited_for()
    {
        var id = await host.StartAsync("{'maxAttempts':99," + Call("@/mail", "{secrets.mail}")[1..]);
        Assert.Equal("refused", (await host.UntilAsync(id, saga => saga.History.Count > 0)).History[0].Outcome);
        Environment.SetEnvironmentVariable("SAGA_TESTS_MAIL", "stamp");
        Assert.Equal(SagaStatus.Completed, (await host.EndAsync(id)).Status);
        Assert.Contains("X-Key: stamp", host.Service.Headers.Single());
    }

    [Theory]
    [InlineData("@/bank", "{secrets.SAGA_TESTS_MAIL}", "there is no secret 'SAGA_TESTS_MAIL'")]
    [InlineData("@/banker", "{secrets.bank}", "may be sent only to")]
    [InlineData("@/bank/../other", "{secrets.bank}", "may be sent only to")]
    [InlineData("@/bank/..%2Fother", "{secrets.bank}", "may be sent only to")]
    [InlineData("@/bank/{secrets.bank}", "none", "can stand only in the value of a header")]
    public Task A_definition_gets_no_secret_that_the_settings_do_not_give_to_its_url(string url, string header, string why) =>
        RefusedAsync(why, host.StartAsync(Call(url, header)));

    [Fact]
    public async Task Neither_an_input_nor_an_output_nor_a_redirect_takes_a_secret_elsewhere()
    {
        await File.WriteAllTextAsync(host.SecretFile, "sesame");
        using var other = new TrialService();
        await host.RunAsync(Call("@/bank", "{input.text}"), new { text = "{secrets.bank}" });
        Assert.Contains("X-Key: {secrets.bank}", host.Service.Headers.Single());
        var find = $"{{'name':'find','action':{{'url':'@/find?body={other.Url}'}}}}";
        Assert.Contains("may be sent only to", (await host.RunAsync($"{find},{Call("{outputs.find}/bank", "{secrets.bank}")}")).Error);
        await host.RunAsync(Call($"@/bank?code=307&loc={other.Url}/bank", "{secrets.bank}"));
        Assert.DoesNotContain("sesame", other.Headers.Single());
    }

    [Theory]
    [InlineData(@"to/k+n\u003d")]
    [InlineData("to/k%2Bn%3D")]
    [InlineData("to%2fk%2bn%3d")]
    [InlineData(@"to\/k\u002bn=")]
    public void A_secret_is_hidden_whichever_of_its_signs_are_escaped(string repeated) =>
        Assert.Equal("is ***.", SagaSecrets.Hide($"is {repeated}.", [new UsedSecret("X-Key", null!, "to/k+n=")]));

    [Fact]
    public async Task A_user_in_the_URL_logs_in_and_stands_in_no_error()
    {
        var url = host.Service.Url.Replace("://", @"://bob:hunter%402\u0040", StringComparison.Ordinal);
        var saga = await host.RunAsync(Call($"{url}/pay?code=401", "none"));
        Assert.Contains($"Authorization: Basic {Convert.ToBase64String("bob:hunter@2"u8)}", host.Service.Headers.Single());
        Assert.Contains($"{host.Service.Url}/pay?code=401 answered 401", saga.Error);
    }

    [Fact]
    public void A_tab_in_a_secret_may_be_escaped_too() =>
        Assert.Equal("***", SagaSecrets.Hide(@"a\tb", [new UsedSecret("X-Key", null!, "a\tb")]));

    [Fact]
    public void The_beginning_of_a_secret_is_hidden_where_an_answer_broke_off() =>
        Assert.Equal("is ***", SagaSecrets.HideAtEnd("is sesa", [new UsedSecret("X-Key", null!, "sesame")]));

    private static string Call(string url, string header) => $"{{'name':'a','action':{{'url':'{url}','headers':{{'X-Key':'{header}'}}}}}}";
}
